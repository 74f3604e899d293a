// Reads and writes Quorate and Redis alike, with a time to live.
import { randomBytes } from 'node:crypto'
import { pathToFileURL } from 'node:url'
import type * as Client from '@quorate/client'
import { Redis } from 'ioredis'
import type { Access } from '../quorate/credentials.ts'
import type { NextKey } from './keys.ts'

const POOL_BYTES = 2 ** 20
/** More writes in flight would only queue at the servers. */
const FILL_IN_FLIGHT = { writes: 4_096, bytes: 2 ** 21 }
/** An overloaded machine causes timeouts, so a write of the fill is retried. */
const FILL_ATTEMPTS_MAX = 10

export interface QuorateDestination {
  readonly to: 'quorate'
  readonly endpoints: readonly string[]
  /** The path of the client module. Each build is benchmarked with its own client. */
  readonly module: string
  readonly access: Access
}

export type CacheDestination = QuorateDestination | { readonly to: 'redis'; readonly address: string }

export interface CacheClient {
  /** Reads the value, and resolves with true on a hit. */
  read(key: string): Promise<boolean>
  write(key: string, value: Buffer, ttlMs?: number): Promise<unknown>
  close(): Promise<void>
}

export type Write = (key: string) => Promise<unknown>

/** The codec is `raw`, because the other systems do not encode values either. */
export async function openQuorate(
  { endpoints, module, access }: QuorateDestination,
  options: Pick<Client.ConnectOptions, 'timeout' | 'observer'> = {},
): Promise<Client.Cache> {
  const { connect } = (await import(pathToFileURL(module).href)) as typeof Client
  return connect(endpoints, { ...access, ...options, codec: 'raw' })
}

/** Uses ioredis with its defaults. With `enableAutoPipelining`, it sends the commands of one turn of the event loop together. */
export async function openRedis(address: string, enableAutoPipelining: boolean): Promise<Redis> {
  const redis = new Redis(`redis://${address}`, { lazyConnect: true, enableAutoPipelining })
  // Operations report their own errors. Without this listener, an idle client would print an error on every attempt to reconnect to a
  // killed node.
  redis.on('error', () => {})
  await redis.connect()
  return redis
}

export async function connectClient(destination: CacheDestination): Promise<CacheClient> {
  if (destination.to === 'quorate') {
    const cache = await openQuorate(destination)
    return {
      read: async (key) => (await cache.get(key)) !== undefined,
      write: (key, value, ttl) =>
        ttl === undefined ? cache.set(key, value) : cache.set(key, value, { ttl }),
      close: () => cache.close(),
    }
  }
  // Quorate's client also sends the operations of one turn of the event loop together.
  const redis = await openRedis(destination.address, true)
  return {
    read: async (key) => (await redis.getBuffer(key)) !== null,
    write: (key, value, ttlMs) =>
      ttlMs === undefined ? redis.set(key, value) : redis.set(key, value, 'PX', ttlMs),
    close: async () => redis.disconnect(),
  }
}

/** Returns a function that writes random bytes, which no layer can compress. `ttlMs` is called for each write. */
export function writerOf(
  client: Pick<CacheClient, 'write'>,
  valueBytes: number,
  ttlMs?: () => number,
): Write {
  const pool = randomBytes(POOL_BYTES + valueBytes)
  let start = 0
  return (key) => {
    start = (start + valueBytes + 1) % POOL_BYTES
    return client.write(key, pool.subarray(start, start + valueBytes), ttlMs?.())
  }
}

/** Writes the keys as fast as the servers accept them. */
export async function writeAll(write: Write, nextKey: NextKey, valueBytes: number): Promise<void> {
  await inParallel(
    Math.min(FILL_IN_FLIGHT.writes, Math.ceil(FILL_IN_FLIGHT.bytes / valueBytes)),
    async () => {
      for (let key = nextKey(); key !== null; key = nextKey()) await writeWithRetries(write, key)
    },
  )
}

async function writeWithRetries(write: Write, key: string): Promise<unknown> {
  for (let attempt = 1; ; attempt += 1)
    try {
      return await write(key)
    } catch (error) {
      if (attempt === FILL_ATTEMPTS_MAX) throw error
    }
}

export const inParallel = (length: number, task: () => Promise<void>): Promise<void[]> =>
  Promise.all(Array.from({ length }, task))
