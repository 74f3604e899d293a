// The ways in which one client overloads a cluster, through each port.
import { type Cache, connect } from '@quorate/client'
import type { Socket } from 'node:net'
import { PipelineClient, pipelineOf, type Words } from './pipeline-client.ts'

const CLIENT_NAME = 'neighbour'

const KEYS = 20_000
const FIELDS = 10_000
const BATCH = 500
const REDIS_CONNECTIONS = 5_000
const NATIVE_CLIENTS = 1_000
const ROW = new Uint8Array(10_000)
const SCRIPT = "for i = 1, 1000 do redis.call('hincrby', KEYS[1], i, 1) end"

export interface Target {
  readonly endpoints: readonly string[]
  /** The Redis port of one node. */
  readonly redis: string
}

/** One request of the client. It rejects unless it was served. */
export type Request = () => Promise<unknown>

export interface Cause {
  /** The number of requests in flight. */
  readonly workers: number
  /** Set if a request costs the client so much less than the nodes that it can offer three times what they serve. */
  readonly measuresRate?: true
  /** How the line of `quorate clients` that must name the client begins. Default: `most work`. */
  readonly line?: 'most unread replies' | 'most connections'
  /** `sockets` are the open sockets of this process. */
  open(target: Target, sockets: ReadonlySet<Socket>): Promise<Request>
}

const times = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index))
const itemKey = (index: number): string => `item:${index}`
const bytes = (length: number): string => 'x'.repeat(length)

/** Writes the keys that the causes read. */
export async function writeData({ endpoints, redis }: Target): Promise<void> {
  await using cache = await connect(endpoints)
  const client = await PipelineClient.open(redis, 'set-up')
  await cache.set('page', bytes(200_000))
  for (let from = 0; from < KEYS; from += BATCH) {
    const items = times(BATCH, (index) => [itemKey(from + index), bytes(200)] as const)
    // The plain port does not see the keys of Quorate's client.
    await Promise.all([cache.setMany(items), client.send(pipelineOf(['mset', ...items.flat()]))])
  }
  for (let from = 0; from < FIELDS; from += BATCH)
    await client.send(
      pipelineOf(['hset', 'catalog', ...times(BATCH, (index) => [from + index, bytes(200)]).flat()]),
    )
  client.socket.destroy()
}

/** Sends the commands over a pool that opens a connection whenever none is idle. */
function redisPool(commands: () => readonly Words[]): Cause['open'] {
  return async ({ redis }) => {
    const pipeline = pipelineOf(...commands())
    const idle: PipelineClient[] = []
    return async () => {
      const client = idle.pop() ?? (await PipelineClient.open(redis, CLIENT_NAME))
      await client.send(pipeline).finally(() => client.socket.destroyed || idle.push(client))
    }
  }
}

function nativeClient(
  request: (cache: Cache, number: number, sockets: ReadonlySet<Socket>) => Promise<unknown>,
): Cause['open'] {
  return async ({ endpoints }, sockets) => {
    const cache = await connect(endpoints)
    let count = 0
    return () => request(cache, (count += 1), sockets)
  }
}

/** Keeps opening connections, and closes the oldest of more than `max`. `open` resolves with the function that closes. */
function connections(max: number, open: (target: Target) => Promise<() => unknown>): Cause['open'] {
  return async (target) => {
    const closers: (() => unknown)[] = []
    return async () => {
      if (closers.push(await open(target)) > max) await closers.shift()?.()
    }
  }
}

/** Leaves the replies of large reads and the messages of subscriptions unread, and keeps publishing. */
async function stopReadingRedis(target: Target, sockets: ReadonlySet<Socket>): Promise<Request> {
  const unread = [pipelineOf(['subscribe', 'news']), pipelineOf(...times(BATCH, () => ['get', 'page']))]
  for (const pipeline of times(10, () => unread).flat())
    (await PipelineClient.open(target.redis, CLIENT_NAME)).socket.pause().write(pipeline)
  return redisPool(() => times(100, () => ['publish', 'news', bytes(200)]))(target, sockets)
}

export const causes: Readonly<Record<string, Cause>> = {
  'redis-reads': { workers: 150, measuresRate: true, open: redisPool(() => [['hgetall', 'catalog']]) },
  'redis-writes': {
    workers: 50,
    open: redisPool(() => times(BATCH, (index) => ['set', itemKey(index), bytes(200)])),
  },
  'redis-large-values': {
    workers: 20,
    open: redisPool(() => [
      ['set', 'large', bytes(4_000_000)],
      ['get', 'large'],
    ]),
  },
  'redis-scans': { workers: 100, open: redisPool(() => [['keys', '*:777']]) },
  'redis-scripts': {
    workers: 150,
    measuresRate: true,
    open: redisPool(() => [['eval', SCRIPT, 1, 'counts']]),
  },
  'redis-stops-reading': {
    line: 'most unread replies',
    workers: 4,
    open: stopReadingRedis,
  },
  'redis-connections': {
    line: 'most connections',
    workers: 200,
    open: connections(REDIS_CONNECTIONS, async ({ redis }) => {
      const { socket } = await PipelineClient.open(redis, CLIENT_NAME)
      return () => socket.resetAndDestroy()
    }),
  },
  'native-reads': { workers: 100, open: nativeClient((cache) => cache.getMany(times(BATCH, itemKey))) },
  'native-writes': {
    workers: 5_000,
    measuresRate: true,
    open: nativeClient((cache, number) => cache.set(`row:${number % BATCH}`, ROW)),
  },
  'native-large-values': {
    workers: 10,
    open: nativeClient(async (cache, number) => {
      await cache.set(`large:${number % 4}`, bytes(4_000_000))
      await cache.get(`large:${number % 4}`)
    }),
  },
  'native-scans': {
    workers: 100,
    open: nativeClient(async (cache) => {
      const keys: unknown[] = []
      for await (const { key } of cache.scan(itemKey(7))) if (keys.push(key) === 100) break
      return keys
    }),
  },
  'native-stops-reading': {
    line: 'most unread replies',
    workers: 2_000,
    open: nativeClient(async (cache, _, sockets) => {
      await cache.get('page')
      // The client replaces a silent connection, so this must be repeated.
      for (const socket of sockets) socket.pause()
    }),
  },
  'native-connections': {
    line: 'most connections',
    workers: 100,
    open: connections(NATIVE_CLIENTS, async ({ endpoints }) => {
      const cache = await connect(endpoints)
      return () => cache.close()
    }),
  },
}
