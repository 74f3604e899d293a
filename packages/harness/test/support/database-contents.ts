// Reads all that a database holds with plain commands, so that a test need not trust the comparison of `quorate copy`.
import { Cluster, type Redis } from 'ioredis'

type Client = Redis | Cluster

async function streamOf(redis: Client, key: string): Promise<unknown> {
  const groups = ((await redis.xinfo('GROUPS', key)) as string[][]).map(async (fields) => {
    const name = fields[1] ?? ''
    const pending = (await redis.xpending(key, name, '-', '+', 1_000_000)) as unknown[][]
    const consumers = (await redis.xinfo('CONSUMERS', key, name)) as string[][]
    // The idle times go on growing.
    return [
      fields.slice(0, 8),
      pending.map((row) => row.toSpliced(2, 1)),
      consumers.map((row) => row.slice(0, 4)),
    ]
  })
  return [await redis.xrange(key, '-', '+'), await Promise.all(groups)]
}

const readers: Record<string, (redis: Client, key: string) => Promise<unknown>> = {
  string: (redis, key) => redis.get(key),
  hash: (redis, key) => redis.hgetall(key),
  list: (redis, key) => redis.lrange(key, 0, -1),
  set: async (redis, key) => (await redis.smembers(key)).toSorted(),
  zset: (redis, key) => redis.zrange(key, 0, -1, 'WITHSCORES'),
  stream: streamOf,
}

/** Resolves with the type, the value and the presence of a deadline for each key. */
export async function contentsOf(redis: Client): Promise<Record<string, unknown>> {
  const nodes = redis instanceof Cluster ? redis.nodes('master') : [redis]
  const keys = (await Promise.all(nodes.map((node) => node.keys('*')))).flat()
  const entries = keys.map(async (key) => {
    const type = await redis.type(key)
    return [key, [type, await readers[type]?.(redis, key), (await redis.pttl(key)) >= 0]]
  })
  return Object.fromEntries(await Promise.all(entries)) as Record<string, unknown>
}
