// `quorate redis` shows and changes the settings of the Redis port.
import { defaultRedisSettings, QuorateError, type RawClient } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'

function withCounts(countKeys: RawClient['countKeys'] = async () => []): Terminal {
  const terminal = openTerminal()
  Object.assign(terminal.cache, { countKeys })
  terminal.cache.admin.follows = ({ redis }) => ({ redis: { ...defaultRedisSettings, ...redis } })
  return terminal
}

test('redis shows the databases under the numbers that Redis clients use', async () => {
  const terminal = withCounts()
  const { admin } = terminal.cache
  admin.current = {
    ...admin.current,
    redis: { standalone: true, policies: { 17: 'allkeys-lru' }, lockPrefixes: ['lock:'] },
  }
  expect(await terminal.type('redis')).toMatchObject({
    code: 0,
    out: 'standalone: on\neviction policy: noeviction in 0, 2-15; allkeys-lru in 1\nlock prefixes: "lock:"\n',
  })
})

test('redis changes the settings only after a confirmation', async () => {
  const terminal = withCounts()
  const words =
    'redis --standalone on --eviction-policy 1=allkeys-lru,18=volatile-lru --lock-prefixes a:,b:'.split(' ')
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

test.each<[string, RawClient['countKeys'], string]>([
  [
    'a database holds keys',
    async () => [{ database: 16, keys: 2, expiring: 0, isExact: true }],
    'database 16 holds 2 keys',
  ],
  ['a shard is still counting', async () => null, 'cannot check'],
  [
    'the token may not count',
    () => Promise.reject(new QuorateError('NOT_ALLOWED', 'not-done', 'no')),
    'cannot check',
  ],
])('redis changes standalone mode only with --force if %s', async (_, countKeys, message) => {
  const terminal = withCounts(countKeys)
  const { code, err } = await terminal.type('redis', '--standalone', 'on', '--yes')
  expect([code, err, terminal.cache.admin.requests]).toEqual([1, expect.stringContaining(message), []])
  await terminal.type('redis', '--standalone', 'on', '--yes', '--force')
  expect(terminal.cache.admin.requests).toEqual([{ redis: { standalone: true } }])
})

test.each([
  ['--eviction-policy', '0=allkeys-lru', 'only in standalone mode'],
  ['--eviction-policy', '32=allkeys-lru', 'There is no database 32'],
  ['--eviction-policy', 'allkeys-lfu', 'allkeys-lru'],
  ['--lock-prefixes', 'lock:,', 'An empty prefix'],
])('redis refuses %s %s', async (flag, value, message) => {
  const { code, err } = await withCounts().type('redis', flag, value, '--yes')
  expect([code, err]).toEqual([2, expect.stringContaining(message)])
})
