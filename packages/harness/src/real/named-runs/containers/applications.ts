// The applications of the run `containers`. They know only the addresses that the manual gives for the host.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from '@quorate/client'
import { Queue, Worker } from 'bullmq'
import { Cluster, Redis } from 'ioredis'

const HOST = '127.0.0.1'
const CLUSTER_PORTS = [7475, 7476, 7477]
/** Each Redis client writes this many keys, so that a cluster client reaches every shard. */
const KEYS = 100

/** `redisPort` is that of a running node, and `round` makes the keys of each call differ. */
type Application = (round: string, redisPort: number) => Promise<void>

async function writeAndRead(redis: Redis | Cluster, prefix: string): Promise<void> {
  const keys = Array.from({ length: KEYS }, (_, at) => `${prefix}:${at}`)
  try {
    await Promise.all(keys.map((key) => redis.set(key, key)))
    assert.deepEqual(await Promise.all(keys.map((key) => redis.get(key))), keys)
  } finally {
    redis.disconnect()
  }
}

export const applications: Readonly<Record<string, Application>> = {
  "the README's example": async (round) => {
    const cache = await connect('quorate://127.0.0.1:7400,127.0.0.1:7401')
    try {
      const user = await cache.getOrSet('profile:1', async () => ({ name: round }), {
        ttl: '10m',
        tags: ['user:1'],
      })
      assert.deepEqual([user, await cache.get('profile:1')], [{ name: round }, { name: round }])
      await cache.invalidate('user:1')
      assert.equal(await cache.get('profile:1'), undefined)
      assert((await cache.limit('logins:ada', { max: 5, window: '1m' })).allowed)
    } finally {
      await cache.close()
    }
  },
  ioredis: (round, port) => writeAndRead(new Redis({ host: HOST, port }), `plain:${round}`),
  'ioredis in cluster mode': (round) =>
    writeAndRead(new Cluster(CLUSTER_PORTS.map((port) => ({ host: HOST, port }))), `cluster:${round}`),
  'a BullMQ job': async (round, port) => {
    const options = { connection: { host: HOST, port } }
    const queue = new Queue(round, options)
    const worker = new Worker(round, async ({ data }) => data, options)
    try {
      const [[, result]] = await Promise.all([once(worker, 'completed'), queue.add('echo', { round })])
      assert.deepEqual(result, { round })
    } finally {
      await Promise.all([worker.close(true), queue.close()])
    }
  },
}
