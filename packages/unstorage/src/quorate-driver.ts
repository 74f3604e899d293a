// A driver for unstorage that keeps its items in Quorate.
import { types } from 'node:util'
import {
  type Cache,
  type Duration,
  durationMs,
  type Entry,
  isWriteRefused,
  type Keyspace,
  QuorateError,
} from '@quorate/client'
import type { Driver, StorageMeta, StorageValue, TransactionOptions } from 'unstorage'

/** Options of {@link quorateDriver}. */
export interface QuorateDriverOptions<Time extends Duration = number> {
  /** Prefix of all keys in the cluster. Default `unstorage`. */
  readonly base?: string
  /** Time to live, in seconds or as in `'10m'`, of items that are set without their own `ttl`. Default: items do not expire. */
  readonly ttl?: Time
}

/** How many keys `clear` deletes together. */
const CLEAR_BATCH_SIZE = 1_000
/** How many items `setItems` writes together. A client allows only 100,000 operations under way. */
const WRITE_BATCH_SIZE = 2_000
const TEN_YEARS_MS = 3_650 * 86_400_000

/**
 * Returns a driver for unstorage. Reads see every write that was acknowledged before them, and failures reject with a `QuorateError`. The
 * driver neither opens nor closes the cache, not even in `dispose`. As with other drivers, an operation's `ttl` is in seconds.
 * @param cache The client from `connect`.
 * @param options The prefix of the driver's keys, and the default time to live.
 */
export function quorateDriver(
  cache: Cache,
  { base = 'unstorage', ttl }: QuorateDriverOptions<Duration> = {},
): Driver<QuorateDriverOptions, Cache> {
  const items: Keyspace<StorageValue> = cache.keyspace<StorageValue>(`${base}:`, { bytes: 'buffer' })
  const set = async (key: string, value: unknown, options: TransactionOptions = {}): Promise<void> => {
    const ttlMs = toTtlMs(options['ttl'] ?? ttl)
    if (ttlMs === 0) {
      await items.del(key)
      return
    }
    try {
      await items.set(key, asStored(value), { ttl: ttlMs })
    } catch (error) {
      // What is there is older than the value that was refused. The program hears of the refusal, whatever becomes of the deletion.
      if (isWriteRefused(error)) await items.del(key).catch(() => false)
      throw error
    }
  }
  return {
    name: 'quorate',
    flags: { ttl: true },
    options: {
      base,
      ...(ttl === undefined ? {} : { ttl: hasUnit(ttl) ? durationMs(ttl, 'ttl') / 1000 : ttl }),
    },
    getInstance: () => cache,
    hasItem: async (key) => (await items.getEntry(key)) !== undefined,
    getItem: async (key) => (await items.get(key)) ?? null,
    getItems: async (wanted) => {
      const hits = await items.getMany(wanted.map(({ key }) => key))
      return wanted.map(({ key }) => ({ key, value: hits.get(key) ?? null }))
    },
    getItemRaw: async (key) => (await items.get(key)) ?? null,
    setItem: set,
    setItemRaw: set,
    setItems: async (given, common) => {
      const results: PromiseSettledResult<void>[] = []
      for (let at = 0; at < given.length; at += WRITE_BATCH_SIZE) {
        const slice = given.slice(at, at + WRITE_BATCH_SIZE)
        const all = slice.map(({ key, value, options }) => set(key, value, { ...common, ...options }))
        results.push(...(await Promise.allSettled(all)))
      }
      throwFirst(results)
    },
    removeItem: async (key) => {
      await items.del(key)
    },
    getMeta: async (key) => metaOf(await items.getEntry(key)),
    // The types require a prefix, but a storage gives none for the keys of a whole mount.
    getKeys: async (prefix?: string) => {
      const keys: string[] = []
      for await (const key of keysBelow(items, prefix)) keys.push(key)
      return keys
    },
    clear: async (prefix?: string) => {
      let keys: string[] = []
      for await (const key of keysBelow(items, prefix)) {
        keys.push(key)
        if (keys.length < CLEAR_BATCH_SIZE) continue
        await deleteAll(items, keys)
        keys = []
      }
      await deleteAll(items, keys)
    },
  }
}

/** Leaves out held locks: if one were cleared, the next waiter would begin while the holder still works. */
async function* keysBelow(items: Keyspace<StorageValue>, prefix?: string): AsyncGenerator<string> {
  for await (const { key, value } of items.scan(baseOf(prefix)))
    if (typeof value !== 'object' || value === null || !('quorateLock' in value)) yield key
}

/** Returns the value as the cache takes it: an `ArrayBuffer` as bytes, anything else as it is. */
const asStored = (value: unknown): StorageValue =>
  (types.isArrayBuffer(value) ? new Uint8Array(value) : value) as StorageValue

/** Adds a missing colon: the base `a` holds `a:b` and not `ab`. A storage gives the colon, direct callers of the driver may not. */
const baseOf = (prefix = ''): string => (prefix === '' || prefix.endsWith(':') ? prefix : `${prefix}:`)

/** Text without a unit, as from an environment variable, counts as seconds. */
const hasUnit = (ttl: unknown): ttl is Exclude<Duration, number> =>
  typeof ttl === 'string' && /\d(?:ms|[smhd])$/.test(ttl)

/**
 * Turns seconds or a duration into ms, rounded up; undefined for no end; 0 if the item is over already. As with other drivers, a ttl of
 * 0 and one that is no number mean no end. Nitro gives -1 for items that are not to be kept.
 */
function toTtlMs(ttl: unknown): number | undefined {
  const ms = hasUnit(ttl) ? durationMs(ttl, 'ttl') : Number(ttl ?? 0) * 1000
  if (ms === 0 || Object.is(ttl, Number.NaN) || ms > TEN_YEARS_MS) return undefined
  // Any other value that is no number becomes `NaN`, which the cache refuses.
  return Math.max(0, Math.ceil(ms))
}

/**
 * Returns the meta data. `version` grows with every change of the item. `expires` is by the cluster's clock. `ttl` is in seconds,
 * rounded, as unstorage's server makes `cache-control` of it.
 */
function metaOf(entry: Entry<StorageValue> | undefined): StorageMeta | null {
  if (entry === undefined) return null
  const { version, expiresAt, ttl } = entry
  if (expiresAt === undefined || ttl === undefined) return { version }
  return { version, expires: new Date(expiresAt), ttl: Math.round(ttl / 1000) }
}

async function deleteAll(items: Keyspace<StorageValue>, keys: readonly string[]): Promise<void> {
  for (const result of (await items.delMany(keys)).values()) if (result instanceof QuorateError) throw result
}

/** Throws the first failure. It comes after all have ended, so that none is left running. */
function throwFirst(results: readonly PromiseSettledResult<unknown>[]): void {
  for (const result of results) if (result.status === 'rejected') throw result.reason
}
