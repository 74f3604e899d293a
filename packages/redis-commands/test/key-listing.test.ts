// KEYS and SCAN in scripts.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { isLiftedWhenLarge, limitOf, storedKey } from '../src/index.ts'
import { bytes, MemoryHost } from './memory-host.ts'

const hostOfDatabase = (database = 16): MemoryHost =>
  Object.assign(new MemoryHost(), { database, pageBytes: 64 })
const range = (length: number): string[] => Array.from({ length }, (_, index) => `job:${index}`)
const call = (host: MemoryHost, ...words: string[]): unknown =>
  host.send('eval', 'return redis.pcall(unpack(ARGV))', '0', ...words)
const sorted = (names: unknown): string[] => (names as string[]).toSorted()

function hostWith(names: readonly string[]): MemoryHost {
  const host = hostOfDatabase().enlarge()
  for (const name of names) host.send('set', name, 'value')
  return host
}

it.each([['keys *'], ['scan 0']])('%s in a script needs a large program and a pinned database', (line) => {
  const { reply } = hostOfDatabase().run([
    ['eval', 'pcall(redis.pcall, unpack(ARGV))', '0', ...line.split(' ')],
  ])
  expect(reply.type === 'tooLarge' && isLiftedWhenLarge(limitOf(reply.error))).toBe(true)
  expect(call(hostOfDatabase(15), ...line.split(' '))).toMatch(/^-ERR .* at the --redis port/)
})

it('a script that selects a pinned database and lists its keys moves to its slot', () => {
  const settings = { isCluster: false, lockPrefixes: null }
  const commands = [['eval', "redis.call('select', 1) return redis.call('keys', '*')", '0']]
  expect(hostOfDatabase().run(commands, { mayChangeSlot: true, settings }).reply).toEqual({
    type: 'otherSlot',
    key: storedKey(17, bytes('')),
  })
})

it("KEYS shows the script's own writes, but no pages and no keys that the token may not read", () => {
  const host = hostWith(['kept', 'deleted', 'other'])
  host.may = (access, key) => access === 'write' || !Buffer.from(key).includes('secret')
  const script = `
    redis.call('keys', '*')
    redis.call('del', 'deleted')
    redis.call('set', 'secret', 1)
    redis.call('rpush', 'list', unpack(ARGV))
    return redis.call('keys', '[^o]*')`
  expect(sorted(host.send('eval', script, '0', ...range(50)))).toEqual(['kept', 'list'])
})

it('KEYS leaves out locks, placeholders and the state of tags', () => {
  const host = hostOfDatabase().enlarge()
  const kinds = ['lock', 'placeholder', 'tagState', 'hash'] as const
  const listKeys = () => kinds.map((kind) => ({ key: storedKey(16, bytes(kind)), kind }))
  Object.assign(host.large ?? {}, { listKeys })
  expect(call(host, 'keys', '*')).toEqual(['hash'])
})

it('SCAN filters by the type that a key has after the writes of the script', () => {
  const host = hostWith(['string', 'changed'])
  host.send('sadd', 'set', '1')
  const script = `redis.call('del', 'changed') redis.call('sadd', 'changed', 1) return redis.call('scan', 0, 'type', 'SET')[2]`
  expect(sorted(host.send('eval', script, '0'))).toEqual(['changed', 'set'])
})

it.each([
  ['x', 'invalid cursor'],
  ['0 count 0', 'syntax error'],
  ['0 match', 'syntax error'],
  ['0 limit 1', 'syntax error'],
])('SCAN %s in a script is refused', (line, error) => {
  expect(call(hostWith([]), 'scan', ...line.split(' '))).toBe(`-ERR ${error}`)
})

const DELETE_ALL = `
  local cursor, sizes = 0, {}
  repeat
    local reply = redis.call('scan', tostring(cursor), 'match', 'job:*', 'count', 10)
    cursor = tonumber(reply[1])
    sizes[#sizes + 1] = redis.call('del', unpack(reply[2]))
  until cursor == 0
  return sizes`

it('a script that scans and deletes asks the host for one listing, with the literal prefix of its pattern', () => {
  const host = hostWith([...range(25), 'other'])
  const listKeys = vi.spyOn(host.large ?? assert.fail('the host is not large'), 'listKeys')
  expect(host.send('eval', DELETE_ALL, '0')).toEqual([10, 10, 5])
  expect(listKeys.mock.calls).toEqual([[storedKey(16, bytes('job:'))]])
})

it('a script never sees a listing that the host has guessed and retracted', () => {
  const host = hostWith(range(3))
  vi.spyOn(host.large ?? assert.fail('the host is not large'), 'listKeys').mockReturnValueOnce([])
  host.waits = {
    beginCommand: vi.fn<() => void>(),
    retractIfMissing: vi.fn<() => boolean>(() => false).mockReturnValueOnce(true),
  }
  expect(sorted(call(host, 'keys', '*'))).toEqual(range(3))
})

it('a scan over many scripts returns each remaining key once, whatever is deleted or added between them', async () => {
  const changes = fc.array(fc.array(fc.tuple(fc.boolean(), fc.nat(59)), { maxLength: 6 }))
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 9 }), changes, (count, steps) => {
      const host = hostWith(range(40))
      const remaining = new Set(range(40))
      const found: string[] = []
      for (let [cursor, step] = ['0', 0]; step === 0 || cursor !== '0'; step += 1) {
        const [next, names] = call(host, 'scan', cursor, 'count', String(count)) as [string, string[]]
        expect(names.length).toBeLessThanOrEqual(count)
        found.push(...names)
        cursor = next
        for (const [isDeleted, index] of steps[step] ?? []) {
          host.send(...(isDeleted ? ['del', `job:${index}`] : ['set', `job:${index}`, 'new']))
          if (isDeleted) remaining.delete(`job:${index}`)
        }
      }
      expect(sorted(found.filter((name) => remaining.has(name)))).toEqual(sorted([...remaining]))
    }),
    { numRuns: 30 },
  )
})
