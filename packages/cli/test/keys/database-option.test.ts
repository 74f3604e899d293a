import type { Watch } from '@quorate/client'
import { defaultRedisSettings } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import { imported, openStored } from '../support/stored-cache.ts'
import { answered, nodeStatus, shardStatus } from '../../../inspection/test/support/reports.ts'

/** The stored key of `s:1`, by database. */
const stored = { 1: '\0db1\0s:1', 16: '\0db16\0{16}s:1', 17: '\0db17\0{17}s:1', 0: 's:1' }
const keys = [stored[1], stored[16], stored[17], stored[0]]

function open(standalone: boolean, ...screen: Parameters<typeof openTerminal>): Terminal {
  const terminal = openTerminal(...screen)
  const redis = { ...defaultRedisSettings, standalone }
  const databases = [{ database: 16, bytes: 100, bytesMax: 0 }]
  const shards = [shardStatus(0, 'leader'), shardStatus(1, 'leader', standalone ? { databases } : {})]
  terminal.cache.reports = [answered({ ...nodeStatus('n1', shards), redis })]
  for (const key of keys) terminal.cache.entries.set(key, { value: keys.indexOf(key), version: 1 })
  const events = async function* (prefix: string): AsyncGenerator {
    for (const [value, key] of keys.entries())
      if (key.startsWith(prefix)) yield { type: 'set', key: Buffer.from(key), value, version: 1 }
  }
  vi.spyOn(terminal.cache, 'watch').mockImplementation((target) => {
    const prefix = Buffer.from((target as { prefix?: Uint8Array }).prefix ?? []).toString()
    return Object.assign(events(prefix), { ready: Promise.resolve() }) as unknown as Watch<
      unknown,
      Uint8Array
    >
  })
  return terminal
}

test.each([
  [false, '0', stored[16]],
  [true, '0', stored[16]],
  [true, '1', stored[17]],
])(
  'with standalone %s, --db %s reaches only the keys that a Redis client sees',
  async (standalone, db, key) => {
    const terminal = open(standalone)
    const out = async (...args: string[]): Promise<string> => (await terminal.type(...args, '--db', db)).out
    const value = keys.indexOf(key)
    expect(await out('get', 's:1')).toBe(`${value}\n`)
    expect(JSON.parse(await out('scan', '--limit', '1', '-o', 'json'))).toEqual([
      { key: 's:1', value, version: 1 },
    ])
    expect(await out('watch')).toBe(`set s:1 1 ${value}\n`)
    expect(terminal.cache.watch).toHaveBeenCalledWith(
      { prefix: new TextEncoder().encode(key.replace('s:1', '')) },
      expect.anything(),
    )
    for (const args of [['s:1'], ['s:1', 's:2'], ['--prefix', 's:'], ['--prefix', '', '--yes']]) {
      terminal.cache.entries.set(key, { value, version: 1 })
      expect(await out('del', ...args, '-o', 'name')).toBe('s:1\n')
      expect([...terminal.cache.entries.keys()]).toEqual(keys.filter((other) => other !== key))
    }
  },
)

test('--db refuses a stored number with the step, and deletes nothing', async () => {
  const terminal = open(true)
  expect(await terminal.type('del', 's:1', '--db', '17')).toMatchObject({
    code: 2,
    err: expect.stringContaining('Subtract 16: database 1 has the same keys'),
  })
  expect((await terminal.type('del', 's:1', '--db', '32')).code).toBe(2)
  expect([...terminal.cache.entries.keys()]).toEqual(keys)
})

test.each(['get x', 'scan x', 'del x', 'del --prefix x --yes', 'watch x'])(
  '%s hints at --db only if the plain port has keys',
  async (line) => {
    const err = async (standalone: boolean, ...flags: string[]): Promise<string> =>
      (await open(standalone, { errIsTerminal: true }).type(...line.split(' '), ...flags)).err
    expect(await err(true)).toContain('need --db')
    expect(await err(false)).not.toContain('hint')
    expect(await err(true, '--db', '0')).not.toContain('hint')
    expect(await err(true, '-o', 'json')).not.toContain('hint')
  },
)

test("a script's miss does not wait for the status of the nodes", async () => {
  const terminal = open(true)
  const status = vi.spyOn(terminal.cache, 'status')
  expect(await terminal.type('get', 'x')).toEqual({ code: 3, out: '', err: '' })
  expect(status).not.toHaveBeenCalled()
})

test('export --db writes the names of one database, and import --db pins them in another', async () => {
  const source = openStored(keys.map((key, value) => [key, { stored: value }]))
  const { out: file } = await source.type('export', '-', '--db', '0', '--prefix', 's:')
  expect(JSON.parse(file)).toMatchObject({ key: 's:1', value: keys.indexOf(stored[16]) })
  const target = openStored()
  expect((await imported(target, file, '--db', '1')).code).toBe(0)
  expect([...target.kept]).toEqual([[stored[17], { stored: keys.indexOf(stored[16]), evict: false }]])
})

test("without --db, del --prefix '' spares the Redis databases", async () => {
  const terminal = open(true)
  expect((await terminal.type('del', '--prefix', '', '--yes')).out).toBe('deleted 1\n')
  expect([...terminal.cache.entries.keys()]).toEqual([stored[1], stored[16], stored[17]])
})

test('import --db names a refused key as the file does', async () => {
  const file = '{"key":"good","value":1}\n{"key":"bad","value":1,"ttl":"soon"}\n'
  const { code, err } = await imported(openStored(), file, '--db', '5')
  expect([code, err]).toEqual([1, expect.stringMatching(/^line 2, key bad: /m)])
  const { out } = await imported(openStored(), file, '--db', '5', '-o', 'json')
  expect(JSON.parse(out)).toMatchObject({ refusals: [{ line: 2, key: 'bad' }] })
})
