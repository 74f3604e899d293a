// Clients and packages that were written for Redis, with the suites of their authors where they have some.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { createKeyv } from '@keyv/redis'
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import { redisDriver } from 'bentocache/drivers/redis'
import { registerCacheDriverTestSuite } from 'bentocache/test_suite'
import { RedisStore } from 'connect-redis'
import { Cluster, Redis } from 'ioredis'
import { Keyv } from 'keyv'
import { createClient, createCluster } from 'redis'
import * as vitest from 'vitest'
import { type TestRedisServer, startTestServer } from '../support/redis-test-server.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

const { afterAll, assert, beforeAll, describe, expect, it } = vitest

let server: TestRedisServer
beforeAll(async () => {
  server = await startTestServer()
})
afterAll(() => server.close())

describe.each([
  ['alone', () => new Redis(server.port, '127.0.0.1')],
  ['in cluster mode', () => new Cluster([{ host: '127.0.0.1', port: server.clusterPort }])],
] as const)('ioredis %s', (_, open) => {
  it('ioredis reads, writes and runs a transaction', async () => {
    const redis = open()
    await redis.set('{i}a', 'one', 'PX', 60_000)
    expect(await redis.get('{i}a')).toBe('one')
    expect(await redis.incrby('{i}n', 5)).toBe(5)
    const replies = await redis.multi().get('{i}a').incr('{i}n').exec()
    expect(replies).toEqual([
      [null, 'one'],
      [null, 6],
    ])
    expect(await redis.del('{i}a', '{i}n')).toBe(2)
    redis.disconnect()
  })
})

describe.each([
  ['alone', () => createClient({ url: `redis://${server.address}` })],
  [
    'in cluster mode',
    () => createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${server.clusterPort}` }] }),
  ],
] as const)('node-redis %s', (_, open) => {
  it('node-redis reads, writes and runs a transaction', async () => {
    const redis = open()
    await redis.connect()
    await redis.set('{r}a', 'one', { expiration: { type: 'PX', value: 60_000 } })
    expect(await redis.mGet(['{r}a', '{r}none'])).toEqual(['one', null])
    expect(await redis.multi().set('{r}n', 1).incr('{r}n').exec()).toEqual(['OK', 2])
    expect(await redis.del(['{r}a', '{r}n'])).toBe(2)
    redis.destroy()
  })
})

it(
  'redis-cli works in cluster mode',
  async (context) => {
    skipWithout(context, { 'redis-tools': 'redis-cli' })
    const type = async (...words: readonly string[]): Promise<string> =>
      (
        await promisify(execFile)('redis-cli', ['-c', '-p', String(server.clusterPort), ...words])
      ).stdout.trim()
    expect(await type('set', 'typed', 'é x')).toBe('OK')
    expect(await type('get', 'typed')).toBe('é x')
    expect(await type('cluster', 'keyslot', 'typed')).toMatch(/^\d+$/)
    expect(await type('cluster', 'info')).toContain('cluster_state:ok')
    expect(await type('cluster', 'nodes')).toContain(' myself,master - 0 0 0 connected 0-16383')
  },
  INSTALL_MS_MAX,
)

it('connect-redis stores, touches, lists and destroys sessions', async () => {
  const client = createClient({ url: `redis://${server.address}` })
  await client.connect()
  const store = new RedisStore({ client, prefix: 'session:' })
  const session = { cookie: { originalMaxAge: 60_000 }, user: 'ada' } as never
  await store.set('s1', session)
  expect(await store.get('s1')).toEqual(session)
  await store.touch('s1', session)
  expect([await store.length(), await store.ids(), await store.all()]).toEqual([
    1,
    ['s1'],
    [{ id: 's1', ...(session as object) }],
  ])
  await store.destroy('s1')
  expect(await store.length()).toBe(0)
  client.destroy()
})

describe('Keyv over @keyv/redis', () => {
  const store = (): never => createKeyv(`redis://${server.address}`).store as never
  keyvTestSuite(vitest, Keyv, store)
  keyvIteratorTests(vitest, Keyv, store)
})

describe('the Redis driver of Bentocache', () => {
  const group = {
    setup: (open: () => Promise<() => Promise<void>>) => {
      let close: (() => Promise<void>) | undefined
      beforeAll(async () => {
        close = await open()
      })
      afterAll(() => close?.())
    },
    tap: () => undefined,
    each: { teardown: (run: () => Promise<void>) => vitest.afterEach(run) },
  }
  type Run = (deps: {
    readonly assert: typeof assert
    readonly cleanup: (end: () => Promise<void>) => void
  }) => Promise<void>
  const test = (name: string, run: Run): void =>
    it(name, async () => {
      const ends: (() => Promise<void>)[] = []
      try {
        await run({ assert, cleanup: (end) => ends.push(end) })
      } finally {
        for (const end of ends) await end()
      }
    })
  registerCacheDriverTestSuite({
    test: test as never,
    group: group as never,
    createDriver: (options) => {
      const config = { prefix: 'bento', ...options, connection: { host: '127.0.0.1', port: server.port } }
      return redisDriver(config).factory(config) as never
    },
  })
})
