// `quorate redis` shows and changes the settings of the Redis port.
import { defaultRedisSettings } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import { answered, nodeStatus, shardStatus } from '../../../inspection/test/support/reports.ts'

function openRedis(): Terminal {
  const terminal = openTerminal()
  terminal.cache.admin.follows = ({ redis }) => ({ redis: { ...defaultRedisSettings, ...redis } })
  return terminal
}

test('redis shows the databases under the numbers that Redis clients use', async () => {
  const terminal = openRedis()
  const { admin } = terminal.cache
  admin.current = {
    ...admin.current,
    redis: { standalone: true, policies: { 17: 'allkeys-lru' }, lockPrefixes: ['lock:'] },
  }
  expect(await terminal.type('redis')).toMatchObject({
    code: 0,
    out: 'eviction policy: noeviction in 0, 2-15; allkeys-lru in 1\nlock prefixes: "lock:"\n',
  })
})

test('redis changes the settings only after a confirmation', async () => {
  const terminal = openRedis()
  const words =
    'redis --standalone on --eviction-policy 1=allkeys-lru,2=volatile-lru --lock-prefixes a:,b:'.split(' ')
  expect((await terminal.type(...words, '--dry-run')).code).toBe(10)
  expect([(await terminal.type(...words)).code, terminal.cache.admin.requests]).toEqual([2, []])
  expect((await terminal.type(...words, '--yes')).code).toBe(0)
  expect(terminal.cache.admin.requests).toEqual([
    {
      redis: {
        standalone: true,
        policies: { 17: 'allkeys-lru', 18: 'volatile-lru' },
        lockPrefixes: ['a:', 'b:'],
      },
    },
  ])
})

test('redis names the step while the cluster is not standalone', async () => {
  expect((await openRedis().type('redis')).out).toMatch(/^standalone: off.* --standalone on\n/)
})

test.each([
  [[], undefined],
  [['--force'], true],
])('redis --standalone on %j leaves the check for keys to the client', async (flags, force) => {
  const terminal = openRedis()
  const spies = [vi.spyOn(terminal.cache.admin, 'plan'), vi.spyOn(terminal.cache.admin, 'apply')]
  expect((await terminal.type('redis', '--standalone', 'on', '--yes', ...flags)).err).toContain(
    'no key will move',
  )
  expect(spies.map(({ mock }) => mock.calls[0]?.[1]?.force)).toEqual([force, force])
})

test('redis --standalone on --force says that database 0 will reach the keys of database 16', async () => {
  const terminal = openRedis()
  const databases = [{ database: 16, bytes: 100, bytesMax: 0 }]
  terminal.cache.reports = [answered(nodeStatus('n1', [shardStatus(1, 'leader', { databases })]))]
  const { err } = await terminal.type('redis', '--standalone', 'on', '--force', '--yes')
  expect(err).toContain('database 16 is in use, and becomes database 0, whose FLUSHDB')
})

test.each([
  ['--eviction-policy', '32=allkeys-lru', 'from 0 to 15'],
  ['--eviction-policy', '20=allkeys-lru', 'Subtract 16: database 4 has the same keys'],
  ['--eviction-policy', 'allkeys-lfu', 'allkeys-lru'],
  ['--lock-prefixes', 'lock:,', 'An empty prefix'],
])('redis refuses %s %s', async (flag, value, message) => {
  const { code, err } = await openRedis().type('redis', flag, value, '--yes')
  expect([code, err]).toEqual([2, expect.stringContaining(message)])
})

test('redis sets the policy of the cache only by its name, and says when it will evict again', async () => {
  const terminal = openRedis()
  const { admin } = terminal.cache
  const set = (policy: string) => terminal.type('redis', '--eviction-policy', policy, '--yes')
  await set('noeviction')
  expect(admin.requests).not.toMatchObject([{ redis: { cachePolicy: 'noeviction' } }])
  expect((await set('cache=volatile-lru')).code).toBe(2)
  expect((await set('cache=noeviction')).err).toContain('noeviction in the cache')
  expect(admin.requests.at(-1)).toEqual({ redis: { policies: {}, cachePolicy: 'noeviction' } })
  admin.current = { ...admin.current, redis: { ...defaultRedisSettings, cachePolicy: 'noeviction' } }
  expect((await set('cache=allkeys-lru')).err).toContain('will evict any key of the cache')
})

test('a change under noeviction says how much keeps the shards full', async () => {
  const terminal = openRedis()
  const forecast = { maxBytesLeast: 0, bytes: 2 ** 20, entries: 1, ms: 1 }
  const redis = { ...defaultRedisSettings, cachePolicy: 'noeviction' } as const
  terminal.cache.admin.follows = () => ({ forecast, redis })
  expect((await terminal.type('rebalance', 'set', '--max-bytes', '1GiB', '--dry-run')).out).toMatch(
    /nothing will be evicted, but .* delete about 1.0 MiB/,
  )
})
