// Real clients at real nodes, of which first one freezes, and then a second (docs/guide/redis-connections.md, "When a node fails").
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Redis, type RedisOptions } from 'ioredis'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { REDIS_PORTS, redisPortFlags } from '../../src/real/store/redis-port-cluster.ts'
import { portOf } from '../../src/real/store/redis.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-failover-'))
const cluster = await QuorateCluster.open({ nodes: 3, shards: 2, directory, extraPorts: REDIS_PORTS })
const addressOf = (machine): string => machine.address('redis').listen
const advertised = cluster.machines.map((machine) => `${machine.name}=${addressOf(machine)}`).join()
for (const machine of cluster.machines)
  cluster.install(machine, {
    flags: {
      redis: addressOf(machine),
      // A node with a cluster port takes the advertised addresses for those of cluster ports, so only the last node has one.
      ...(machine.name === 'n3' && redisPortFlags(machine)),
      'redis-advertise': advertised,
      'redis-sentinel': 'cache',
    },
  })
await cluster.start(60_000)
const [n1, n2, n3] = cluster.machines
afterAll(async () => {
  await cluster.kill()
  rmSync(directory, { recursive: true, force: true })
})

function open(options: RedisOptions): Redis {
  const redis = new Redis({ maxRetriesPerRequest: null, ...options }).on('error', () => {})
  onTestFinished(() => redis.disconnect())
  return redis
}

it('a Sentinel client leaves its frozen node', async () => {
  const sentinels = cluster.machines.map((machine) => portOf(machine, 'redis'))
  const client = open({ sentinels, name: 'cache', failoverDetector: true, sentinelCommandTimeout: 2_000 })
  await once(client, 'failoverSubscribed')
  expect(await client.config('GET', 'port')).toEqual(['port', String(portOf(n1, 'redis').port)])
  n1.signal('SIGSTOP')
  expect(await client.set('key', 'value')).toBe('OK')
})

it('a node without its peers fails every check of a client, serves pub/sub, and recovers', async () => {
  const own = portOf(n3, 'redis')
  const earlier = open({ ...own, retryStrategy: null })
  await earlier.ping()
  for (const machine of [n1, n2]) machine.signal('SIGSTOP')
  await once(earlier, 'end')

  const [redis, subscriber] = [open({ ...own, password: 'any' }), open({ ...own, protocol: 3 })]
  const inCluster = open(portOf(n3, 'redis-cluster'))
  await expect(redis.ping()).rejects.toThrow(/^CLUSTERDOWN /)
  expect(await redis.info()).toMatch(/^role:slave/m)
  expect(await inCluster.cluster('INFO')).toMatch(/^cluster_state:fail/)
  await expect(inCluster.cluster('SLOTS')).rejects.toThrow(/^CLUSTERDOWN /)
  expect(await redis.call('SENTINEL', 'get-master-addr-by-name', 'cache')).toBeNull()
  expect(JSON.stringify(await redis.call('SENTINEL', 'masters'))).toContain('master,s_down,o_down')
  await expect(redis.call('SENTINEL', 'master', 'cache')).rejects.toThrow(/^CLUSTERDOWN /)
  await subscriber.subscribe('news')
  const [message] = await Promise.all([once(subscriber, 'message'), redis.publish('news', 'hello')])
  expect([message, await subscriber.ping()]).toEqual([['news', 'hello'], 'PONG'])

  for (const machine of [n1, n2]) machine.signal('SIGCONT')
  await vi.waitFor(async () => expect(await redis.get('key')).toBe('value'), 30_000)
  expect([await redis.ping(), await inCluster.cluster('INFO')]).toEqual([
    'PONG',
    expect.stringMatching(/^cluster_state:ok/),
  ])
  await vi.waitFor(
    () => expect(readFileSync(n3.logFile, 'utf8')).toMatch(/redis_isolated[^]*redis_isolation_ended/),
    30_000,
  )
})
