// Strings that exceed one row, and are stored as a head with pages.
import {
  collectionIdOf,
  decodeCollectionHeader,
  isCollectionHead,
  isCollectionKey,
  isOwnerKey,
  keyKindOf,
  limits,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { commandsLike, type Placeholders } from '../command-arbitrary.ts'
import { bytes, MemoryHost } from '../memory-host.ts'

const hostWith = (settings: object = {}): MemoryHost =>
  Object.assign(new MemoryHost().enlarge(), { rowBytes: 128 }, settings)
const storedAt = (host: MemoryHost, name: string): Uint8Array => host.entries.get(name).value.bytes
const pagesOf = (host: MemoryHost): string[] =>
  [...host.entries.keys()].filter((name) => isCollectionKey(bytes(name)) && !isOwnerKey(bytes(name)))

/** Fails unless each row fits, and each head counts exactly its pages, which are pinned like it. */
function checkRows(host: MemoryHost): void {
  for (const [name, { value, pinned }] of host.entries) {
    if (value.type === 'integer') continue
    expect(value.bytes.length).toBeLessThanOrEqual(host.rowBytes)
    const header = decodeCollectionHeader(value.bytes)
    if (header === null) continue
    expect(keyKindOf(bytes(name), value)).toBe('string')
    const own = pagesOf(host).filter((page) => Buffer.compare(collectionIdOf(bytes(page)), header.id) === 0)
    expect(own.reduce((sum, page) => sum + page.length + storedAt(host, page).length + 65, 0)).toBe(
      header.pageBytes,
    )
    expect(own.filter((page) => host.entries.get(page).pinned !== pinned)).toEqual([])
  }
}

it('the row size does not affect the reply of any string command, and each head counts its pages', async () => {
  const placeholders: Placeholders = {
    key: fc.constantFrom('{a}1', '{a}2'),
    text: fc
      .tuple(fc.constantFrom('abc', '\u00ff\u0000', '17'), fc.nat(600))
      .map(([unit, length]) => ''.padEnd(length, unit)),
    at: fc.nat(700).map(String),
    signed: fc.integer({ min: -700, max: 700 }).map(String),
    bit: fc.nat(5_000).map(String),
  }
  const commands = [
    'SET key text|SET key text GET PX 500|SET key text XX KEEPTTL|SET key text IFEQ text|SETNX key text|GET key|GETDEL key',
    'GETEX key PX 300|GETSET key text|MGET key key|MSET key text key text|APPEND key text|SETRANGE key at text|STRLEN key',
    'GETRANGE key signed signed|SETBIT key bit 1|GETBIT key bit|BITCOUNT key|BITPOS key 0|BITOP XOR key key key|INCR key',
    'BITFIELD key INCRBY u8 bit 3|TYPE key|OBJECT ENCODING key|RENAME key key|COPY key key REPLACE|DEL key|PEXPIRE key 700',
    'PTTL key|HGET key f|SUNION key|ZUNION 1 key|XLEN key',
  ]
  const command = commandsLike(commands, placeholders)
  await fc.assert(
    fc.property(fc.array(command, { minLength: 80, maxLength: 100 }), (steps) => {
      const [paged, flat] = [hostWith(), new MemoryHost()]
      for (const words of steps) expect([words, paged.send(...words)]).toEqual([words, flat.send(...words)])
      checkRows(paged)
    }),
    { numRuns: 20 },
  )
})

it('the stored format of a large value has its owner record first, and its head last', () => {
  const { effects } = hostWith().run([['SET', '{a}', 'x'.repeat(130), 'PX', '5']])
  expect(effects.map(({ value, expiresAt }) => [value.bytes.toString('hex'), expiresAt]))
    .toMatchInlineSnapshot(`
    [
      [
        "0000000000000000007b617d",
        0,
      ],
      [
        "fed9827878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878",
        0,
      ],
      [
        "fe7878787878",
        0,
      ],
      [
        "c171756f7261746520636f6c6c01031e790100c4afc4150000000000806040000000000060734076616c75657f00000002",
        1000005,
      ],
    ]
  `)
})

it('a string of 16 MiB is stored, and a longer one is refused for good', () => {
  const host = hostWith({ rowBytes: limits.valueBytes })
  const last = String(limits.largeValueBytes - 1)
  expect(host.send('SETRANGE', '{a}', last, 'z')).toBe(limits.largeValueBytes)
  expect(host.send('GETRANGE', '{a}', '-2', '-1')).toBe('\0z')
  expect(host.send('APPEND', '{a}', '!')).toContain('(limit: value_bytes)')
  expect(host.send('SETRANGE', '{a}', last, 'zz')).toContain('(limit: value_bytes)')
  checkRows(host)
})

it('an ordinary program that would create a large value ends as tooLarge, even inside pcall', () => {
  const script = "redis.pcall('SET', KEYS[1], string.rep('x', 200)) return 1"
  expect(hostWith({ large: null }).run([['EVAL', script, '1', '{a}']])).toMatchObject({
    reply: { type: 'tooLarge' },
    effects: [],
  })
})

it('an ordinary program reads the length and a part of any large value, but at most 3 MiB of it', () => {
  const host = hostWith({ rowBytes: limits.valueBytes })
  host.send('SETRANGE', '{a}', '4000000', 'z')
  Object.assign(host, { large: null })
  expect([host.send('STRLEN', '{a}'), host.send('GETRANGE', '{a}', '-1', '-1')]).toEqual([4_000_001, 'z'])
  expect(host.run([['BITCOUNT', '{a}']]).reply.type).toBe('tooLarge')
})

it('a change of a large value writes only the pages that differ, and deletes those beyond its end', () => {
  const host = hostWith()
  host.send('SET', '{a}', 'x'.repeat(1_000))
  expect(host.run([['SETRANGE', '{a}', '500', 'y']]).effects).toHaveLength(2)
  host.send('SET', '{a}', 'x'.repeat(200))
  expect(pagesOf(host)).toHaveLength(2)
})

it('a copied head can neither read, change nor take over the pages of the original', () => {
  const host = hostWith()
  host.send('SET', '{a}', 'x'.repeat(300))
  host.entries.set('{a}other', host.entries.get('{a}'))
  expect(host.send('GET', '{a}other')).toContain('belongs to another key')
  expect(host.send('RENAME', '{a}other', '{a}third')).toContain('belongs to another key')
  expect(host.send('SET', '{a}other', 'y'.repeat(300))).toBe('OK')
  expect(host.send('MGET', '{a}', '{a}other')).toEqual(['x'.repeat(300), 'y'.repeat(300)])
})

it('a missing page is an error, and one run asks for all pages', () => {
  const host = hostWith()
  host.send('SET', '{a}', 'x'.repeat(1_000))
  const asked: Uint8Array[] = []
  const read = (key: Uint8Array) => (isCollectionKey(key) ? (asked.push(key), null) : host.read(key))
  expect(hostWith({ read }).send('GET', '{a}')).toContain('the value is damaged')
  expect(asked).toHaveLength(pagesOf(host).length + 1)
})

it('no page of a large value looks like a head', () => {
  const host = hostWith()
  host.send('SADD', '{a}set', 'member')
  const head = Buffer.from(storedAt(host, '{a}set')).toString('latin1')
  for (let before = 120; before <= 130; before += 1)
    host.send('SET', `{a}${before}`, 'x'.repeat(before) + head)
  expect(pagesOf(host).filter((name) => isCollectionHead(storedAt(host, name)))).toEqual([])
})

it('the pages of a pinned value stay pinned when it grows, and lose the pin with it on RENAME', () => {
  const host = hostWith()
  host.send('SET', '{a}', 'lock', 'NX')
  host.send('APPEND', '{a}', 'x'.repeat(300))
  expect(host.entries.get('{a}').pinned).toBe(true)
  checkRows(host)
  host.send('RENAME', '{a}', '{a}new')
  expect(host.entries.get('{a}new').pinned).toBe(false)
  checkRows(host)
})

it('a value above half of an evictable shard is refused for good, unless its database is pinned', () => {
  const host = hostWith({ collectionBytesMax: 500 })
  expect(host.send('SET', '{a}', 'x'.repeat(600))).toMatch(/^-OOM .*--max-bytes \(limit: collection_bytes\)$/)
  host.database = 16
  expect(host.send('SET', 'key', 'x'.repeat(600))).toBe('OK')
})
