// What the commands of collections store and read. Their replies are compared with those of Redis in packages/redis/suite/answers.
import { createHash } from 'node:crypto'
import {
  collectionIdOf,
  decodeCollectionHeader,
  encodeOwnerRecord,
  isCollectionKey,
  isOwnerKey,
  type ProgramEntry,
  writeCollectionHeader,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { commandsLike, type Placeholders } from '../command-arbitrary.ts'
import { bytes, MemoryHost } from '../memory-host.ts'
import { checkRows, rowsOf } from './rows.ts'

const range = (length: number, from = 0): string[] =>
  Array.from({ length }, (_, index) => String(from + index))
const twice = (words: readonly string[]): string[] => words.flatMap((word) => [word, word])
const entryOf = (value: Uint8Array): ProgramEntry => ({
  value: { type: 'bytes', bytes: value },
  version: 1,
  expiresAt: 0,
  pinned: false,
})
const hostWith = (settings: Partial<MemoryHost> = {}): MemoryHost =>
  Object.assign(new MemoryHost(), { pageBytes: 64 }, settings)

it('the page size does not affect any reply, and every page belongs to a head', async () => {
  const name = fc.nat(59).map((number) => `m${number}`)
  const number = fc.integer({ min: -20, max: 20 }).map(String)
  const placeholders: Placeholders = {
    name,
    number,
    names: fc.array(name, { minLength: 1, maxLength: 30, size: 'max' }),
    pairs: fc
      .array(fc.tuple(number, name), { minLength: 1, maxLength: 30, size: 'max' })
      .map((pairs) => pairs.flat()),
  }
  const commands = [
    'HSET h pairs|HDEL h number number number|HMGET h number number|HLEN h|SADD s names|SREM s names|SMISMEMBER s names',
    'SMOVE s t name|SINTERCARD 2 s t|ZADD z CH pairs|ZREM z names|ZRANK z name|ZREMRANGEBYSCORE z number number|ZRANGE z 0 -1',
    'ZPOPMIN z 3|ZMSCORE z names|LPUSH l names|RPUSH l names|LREM l number name|LTRIM l number number|RPOPLPUSH l l|LPOS l name',
    'LRANGE l 0 -1|RENAMENX l k|LPOP k 40|XADD x * pairs|XTRIM x MAXLEN 2|XRANGE x - +',
  ]
  const command = commandsLike(commands, placeholders)
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(command, fc.constantFrom(64, 64, 200)), { minLength: 100, maxLength: 150 }),
      (steps) => {
        const paged = hostWith({ database: 16 })
        const flat = hostWith({ database: 16, pageBytes: 1_000_000 })
        for (const [words, pageBytes] of steps) {
          paged.pageBytes = pageBytes
          expect(paged.send(...words)).toEqual(flat.send(...words))
        }
        expect(checkRows(paged)).toBe(0)
        expect([...paged.entries.values()].every(({ pinned }) => pinned)).toBe(true)
      },
    ),
    { numRuns: 15 },
  )
})

describe('overflow rows', () => {
  const tinyRows = (): MemoryHost => hostWith({ rowBytes: 128 }).enlarge()
  const member = 'x'.repeat(500)

  it('the row size does not affect any reply, and every overflow row belongs to a head', async () => {
    const text = fc.tuple(fc.nat(5), fc.constantFrom(1, 120, 125, 243, 244, 245, 600))
    const placeholders: Placeholders = {
      text: text.map(([number, length]) => String(number).padEnd(length, 'abc')),
      number: fc.integer({ min: -3, max: 3 }).map(String),
    }
    const commands = [
      'HSET h number text|HDEL h number|HGET h number|SADD s text text|SREM s text|SISMEMBER s text|ZADD z number text',
      'ZREM z text|ZRANGE z 0 -1|ZPOPMIN z|LPUSH l text|RPUSH l text text|LSET l number text|LREM l 0 text|RPOPLPUSH l l',
      'LRANGE l 0 -1|LPOP l 2|XADD x * text text|XTRIM x MAXLEN 2|XRANGE x - +',
    ]
    const command = commandsLike(commands, placeholders)
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(command, fc.constantFrom(128, 128, 300, 5_000)), { minLength: 80, maxLength: 100 }),
        (steps) => {
          const continued = Object.assign(tinyRows(), { database: 16 })
          const flat = hostWith({ database: 16, pageBytes: 1_000_000 })
          for (const [words, rowBytes] of steps) {
            continued.rowBytes = rowBytes
            const { replies, effects } = continued.run([words])
            expect(replies[0]).toEqual(flat.send(...words))
            const rows = effects.filter(({ op, key }) => op === 'put' && isCollectionKey(key))
            expect(rows.filter(({ value, pinned }) => value.bytes.length > rowBytes || !pinned)).toEqual([])
          }
          expect(checkRows(continued)).toBe(0)
        },
      ),
      { numRuns: 10 },
    )
  })

  it('a page that needs more overflow rows leaves those of other pages alone', () => {
    const host = tinyRows()
    const members = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(500))
    host.send('RPUSH', '{a}', ...members)
    for (const [at, old] of members.entries()) {
      members[at] = old.repeat(3)
      host.send('LSET', '{a}', String(at), members[at])
      expect(host.send('LRANGE', '{a}', '0', '-1')).toEqual(members)
    }
    expect(checkRows(host)).toBe(0)
  })

  it('a continued page names its overflow rows, and each row begins with a mark', () => {
    const host = tinyRows()
    host.send('RPUSH', '{a}', 'x'.repeat(130))
    const rows = rowsOf(host).filter(({ name }) => name.startsWith('\0page'))
    expect(rows.map(({ key, value }) => [key.at(-1), value.toString('hex').replace(/(78)+$/, '')])).toEqual([
      [0, 'ff0100000000000100000000008201'],
      [1, 'fe'],
    ])
  })

  it('an ordinary program reads, passes and removes a large member, but cannot add one', () => {
    const host = tinyRows()
    host.send('RPUSH', '{a}', member)
    Object.assign(host, { large: null })
    expect(host.run([['RPUSH', '{a}', member]])).toMatchObject({ reply: { type: 'tooLarge' }, effects: [] })
    expect(host.send('RPUSH', '{a}', 'small')).toBe(2)
    expect(host.send('LPOP', '{a}', '2')).toEqual([member, 'small'])
    expect(host.entries.size).toBe(0)
  })

  it('DEL frees the overflow rows of a small collection, and its owner record', () => {
    const host = tinyRows()
    host.send('RPUSH', '{a}', member, member)
    host.send('DEL', '{a}')
    expect(host.entries.size).toBe(0)
  })

  it('a missing overflow row is an error, and the command asks for the later rows too', () => {
    const host = tinyRows()
    host.send('RPUSH', '{a}', member)
    const pages = [...host.entries.keys()].filter((name) => name.startsWith('\0page'))
    host.entries.delete(pages[1])
    const asked = new Set<string>()
    const read = (key: Uint8Array, name: string) => (asked.add(name), host.read(key))
    expect(hostWith({ read }).send('LINDEX', '{a}', '0')).toContain('damaged')
    expect(pages.filter((name) => !asked.has(name))).toEqual([])
  })
})

it('the stored format of collections is unchanged since its release', () => {
  const host = hostWith()
  host.send('HSET', '{a}h', ...twice(range(20)))
  host.send('SADD', '{a}s', 'b', 'a')
  host.send('ZADD', '{a}z', ...twice(range(20, -10)))
  host.send('RPUSH', '{a}l', ...range(40), 'x'.repeat(200))
  host.send('XADD', '{a}x', '5-7', 'field', 'value')
  const stored = Buffer.concat(rowsOf(host).flatMap(({ key, value }) => [key, value]))
  expect(createHash('sha1').update(stored).digest('hex')).toMatchInlineSnapshot(
    `"0c5e8e1df79ba58d806e270f526a8d607e3f1884"`,
  )
})

it("changing one leaf page also rewrites the head, and keeps the collection's deadline", () => {
  const host = hostWith()
  host.send('HSET', '{a}', ...twice(range(200)))
  host.send('PEXPIRE', '{a}', '500')
  expect(host.run([['HSET', '{a}', '7', '8']]).effects).toMatchObject([
    { op: 'put', expiresAt: 0, pinned: false },
    { op: 'put', key: bytes('{a}'), expiresAt: host.now + 500 },
  ])
})

it.each([
  ['LTRIM', 'RPUSH', '-3', '-1'],
  ['ZREMRANGEBYRANK', 'ZADD', '1', '-2'],
])(
  '%s of nearly all members writes only the head, and leaves the pages to the garbage collector',
  (remove, add, start, stop) => {
    const host = hostWith()
    host.send(add, '{a}', ...twice(range(1000)))
    expect(host.run([[remove, '{a}', start, stop]]).effects).toHaveLength(1)
    expect(host.send(add === 'ZADD' ? 'ZRANGE' : 'LRANGE', '{a}', '0', '-1')).toEqual(
      add === 'ZADD' ? ['0', '999'] : ['998', '999', '999'],
    )
    expect(checkRows(host)).toBeGreaterThan(100)
  },
)

it.each(['DEL {a}', 'RENAME {a}new {a}', 'COPY {a}new {a} REPLACE', 'SUNIONSTORE {a} {a} {a}new'])(
  "%s frees a small collection's pages at once, and leaves a large collection's to the garbage collector",
  (command) => {
    const leavesPages = (members: number): boolean => {
      const host = hostWith()
      host.send('SADD', '{a}', ...range(members))
      host.send('SADD', '{a}new', ...range(20))
      host.send(...command.split(' '))
      return checkRows(host) > 0
    }
    expect([leavesPages(30), leavesPages(200)]).toEqual([false, true])
  },
)

it('a copied collection gets its own pages, and a renamed collection keeps its pages', () => {
  const host = hostWith()
  host.send('ZADD', '{a}', ...twice(range(50)))
  host.send('PEXPIRE', '{a}', '500')
  host.send('COPY', '{a}', '{a}copy')
  expect(host.run([['RENAME', '{a}', '{a}renamed']]).effects).toHaveLength(3)
  expect(host.send('ZREM', '{a}renamed', ...range(50))).toBe(50)
  expect([host.send('ZRANK', '{a}copy', '30'), host.send('PTTL', '{a}copy'), checkRows(host)]).toEqual([
    30, 500, 0,
  ])
})

it('a collection is readable after a restore has changed its id', () => {
  const [host, restored, id] = [hostWith(), hostWith(), bytes('restored')]
  host.send('HSET', '{a}', ...twice(range(50)))
  for (const { key, value } of rowsOf(host)) {
    const header = decodeCollectionHeader(value)
    if (header === null) collectionIdOf(key).set(id)
    else writeCollectionHeader(value, { ...header, id })
    restored.entries.set(key.toString('latin1'), entryOf(value))
  }
  expect(restored.send('HMGET', '{a}', ...range(50))).toEqual(range(50))
})

it("a head can access its pages only while their owner record is alive and names the head's key", () => {
  const host = hostWith()
  host.send('RPUSH', '{a}', ...range(50))
  for (const { name, value } of rowsOf(host)) if (name === '{a}') host.entries.set('{a}other', entryOf(value))
  expect(host.send('LPOP', '{a}other')).toContain('belongs to another key')
  expect(host.send('RENAME', '{a}other', '{a}third')).toContain('belongs to another key')
  expect(host.send('DEL', '{a}other')).toBe(1)
  expect(host.send('LPOP', '{a}')).toBe('0')
  const dead = entryOf(encodeOwnerRecord({ key: bytes('{a}'), isDead: true, keepUntil: 0 }))
  for (const { name, key } of rowsOf(host)) if (isOwnerKey(key)) host.entries.set(name, dead)
  expect(host.send('LPOP', '{a}')).toContain('damaged')
})

it('SSCAN returns each unchanged member once while other members are added and removed', () => {
  const host = hostWith()
  host.send('SADD', '{a}', ...range(300))
  const seen: string[] = []
  for (let cursor = '0', step = 1; step === 1 || cursor !== '0'; step += 1) {
    const [next, members] = host.send('SSCAN', '{a}', cursor, 'COUNT', '7') as [string, string[]]
    cursor = next
    seen.push(...members)
    host.send(step % 2 === 0 ? 'SADD' : 'SREM', '{a}', ...range(100, 1000))
  }
  expect(seen.filter((member) => Number(member) < 1000).toSorted()).toEqual(range(300).toSorted())
})

it('a move between lists counts as a removal, so that it works in a full database', () => {
  const host = hostWith()
  expect(host.run([['RPUSH', '{a}', ...range(50)]]).removesFirst).toBe(false)
  expect(host.run([['RPOPLPUSH', '{a}', '{a}active']]).removesFirst).toBe(true)
})

describe('disk fetches', () => {
  const loop = "for i = 0, 499 do redis.call('ZREM', KEYS[1], i) end return 1"
  it.each([
    { fetchesMax: 5, words: ['ZRANGE', '{a}', '0', '-1'] },
    { fetchesMax: 10, words: ['ZREM', '{a}', ...range(1500)] },
    { fetchesMax: 10, words: ['ZREMRANGEBYSCORE', '{a}', '100', '1000'] },
    { fetchesMax: 40, words: ['EVAL', loop, '1', '{a}'] },
  ])('$words.0 on a collection that is only on disk needs few fetches', ({ fetchesMax, words }) => {
    const disk = hostWith({ pageBytes: 400 })
    disk.send('ZADD', '{a}', ...twice(range(2000)))
    const fetched = new Set<string>()
    let reply: unknown
    let guessed: string[] = []
    for (let fetches = 0; fetches <= fetchesMax; fetches += 1) {
      guessed = []
      const read = (key: Uint8Array): ProgramEntry | null => {
        if (fetched.has(key.join())) return disk.read(key)
        guessed.push(key.join())
        return null
      }
      reply = hostWith({ pageBytes: 400, read }).send(...words)
      if (guessed.length === 0) break
      for (const name of guessed) fetched.add(name)
    }
    expect([guessed.length, reply]).toEqual([0, disk.send(...words)])
  })
})

describe('limits', () => {
  function expectRefusal(host: MemoryHost, words: readonly string[], text: string): void {
    const { replies, effects } = host.run([words])
    expect([replies, effects.length]).toEqual([[expect.stringContaining(text)], 0])
  }

  it('members of the maximum size are stored, and larger members are refused', () => {
    const host = hostWith({ pageBytes: 2_048 }).enlarge()
    for (const index of range(9)) expect(host.send('ZADD', '{a}z', '0', index.padStart(262_144, 'x'))).toBe(1)
    expectRefusal(host, ['ZADD', '{a}z', '0', 'y'.repeat(8_500_000)], '(limit: member_bytes)')
    expect(host.send('HSET', '{a}h', 'small', '1', 'large', 'x'.repeat(8_388_608))).toBe(2)
    expectRefusal(
      host,
      ['HSET', '{a}h', 'small', '2', 'large', 'x'.repeat(8_500_000)],
      '(limit: member_bytes)',
    )
  })

  it('a command that would read too many pages or do too much work is refused', () => {
    const host = hostWith()
    host.send('RPUSH', '{a}', ...range(4100).map((index) => index.padEnd(40)))
    expectRefusal(host, ['LREM', '{a}', '0', 'absent'], 'at most 4096 pages')
    host.send('SADD', '{a}s', 'one')
    expectRefusal(host, ['SRANDMEMBER', '{a}s', '-600000'], 'would block its node')
  })

  it('an evictable collection beyond its size limit can only shrink', () => {
    const host = hostWith()
    host.send('RPUSH', '{a}', ...range(500))
    host.collectionBytesMax = 1000
    expectRefusal(host, ['RPUSH', '{a}', 'more'], '-OOM')
    expect(host.send('LPOP', '{a}')).toBe('0')
    host.database = 16
    expect(host.send('RPUSH', 'queue', ...range(500))).toBe(500)
  })

  it('the error for an unsupported feature names the feature, even inside a script', () => {
    expectRefusal(hostWith(), ['EVAL', "return redis.call('GEOPOS', '{a}')", '0'], 'does not support geo')
  })
})

it('a trim does not rewrite the kept members if they are much larger than the average', () => {
  const host = hostWith({ pageBytes: 2_048 })
  for (let batch = 0; batch < 10; batch += 1) host.send('RPUSH', '{a}', ...range(1000))
  for (let large = 0; large < 4; large += 1) host.send('RPUSH', '{a}', 'x'.repeat(900_000))
  const { effects } = host.run([['LTRIM', '{a}', '-4', '-1']])
  expect(effects.reduce((sum, { value }) => sum + (value?.bytes.length ?? 0), 0)).toBeLessThan(1_000_000)
  expect(host.send('LLEN', '{a}')).toBe(4)
})
