// A driver for unstorage that keeps its items in Quorate.
import { types } from 'node:util'
import {
  type Cache,
  type Duration,
  durationMs,
  type Entry,
  FOR_ADAPTER,
  isWriteRefused,
  type Keyspace,
} from '@quorate/client'
import { reserveKey } from '@quorate/protocol'
import type { Driver, StorageMeta, StorageValue, TransactionOptions } from 'unstorage'

/** Options of {@link quorateDriver}. */
export interface QuorateDriverOptions<Time extends Duration = number> {
  /** Prefix of all keys in the cluster. Default `unstorage`. */
  readonly base?: string
  /** Time to live, in seconds or as in `'10m'`, of items that are set without their own `ttl`. Default: items do not expire. */
  readonly ttl?: Time
}

/** The number of items that `setItems` writes concurrently. A client allows only 100,000 operations in flight. */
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
  // An item may be the only copy of its data, so it is plain, and a repeated `del` would spare it.
  const items = cache.keyspace<StorageValue>(`${base}:`, {
    ...FOR_ADAPTER,
    bytes: 'buffer',
    retryInvalidations: false,
  })
  /** The latest write of each key, while it is in flight. */
  const latest = new Map<string, symbol>()
  const set = async (key: string, value: unknown, options: TransactionOptions = {}): Promise<void> => {
    const ttlMs = toTtlMs(options['ttl'] ?? ttl)
    if (ttlMs === 0) {
      await items.del(key)
      return
    }
    const own = Symbol()
    latest.set(key, own)
    try {
      await items.set(key, asStored(value), { ttl: ttlMs })
    } catch (error) {
      // If the write was refused, delete the old value, which is now stale. The caller gets the original error even if the deletion fails.
      // After a later write, the deletion would remove that write's value.
      if (latest.get(key) === own && isWriteRefused(error)) await items.del(key).catch(() => false)
      throw error
    } finally {
      if (latest.get(key) === own) latest.delete(key)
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
    hasItem: (key) => items.has(key),
    getItem: async (key) => (await items.get(key)) ?? null,
    getItems: async (wanted) => {
      const hits = await items.getMany(wanted.map(({ key }) => key))
      return wanted.map(({ key }) => ({ key, value: hits.get(key) ?? null }))
    },
    getItemRaw: async (key) => (await items.get(key)) ?? null,
    setItem: set,
    setItemRaw: set,
    setItems: (given, common) =>
      writeInBatches(items, given, ({ key, value, options }) => set(key, value, { ...common, ...options })),
    removeItem: async (key) => {
      await items.del(key)
    },
    getMeta: async (key) => metaOf(await items.getEntry(key)),
    // `prefix` is optional because unstorage omits it when listing a whole mount, although unstorage's own types declare it as required.
    getKeys: async (prefix?: string) => Array.fromAsync(keysBelow(items, prefix)),
    clear: async (prefix?: string) => {
      await cache.keyspace(items.prefix + baseOf(prefix), FOR_ADAPTER).clear()
    },
  }
}

/** Writes all items, even after a failure. A later call on a key does not pass an item that waits for its batch. */
async function writeInBatches<Item extends { readonly key: string }>(
  items: Keyspace<StorageValue>,
  given: readonly Item[],
  write: (item: Item) => Promise<void>,
): Promise<void> {
  const results: PromiseSettledResult<void>[] = []
  const writes = given.map((item) => ({ item, place: reserveKey(items, item.key, 'set') }))
  for (let at = 0; at < writes.length; at += WRITE_BATCH_SIZE) {
    const all = writes.slice(at, at + WRITE_BATCH_SIZE).map(({ item, place }) => {
      const written = place.within(() => write(item))
      place.release()
      return written
    })
    results.push(...(await Promise.allSettled(all)))
  }
  throwFirst(results)
}

/** Yields the keys under a prefix, except held locks, which are not items. */
async function* keysBelow(items: Keyspace<StorageValue>, prefix?: string): AsyncGenerator<string> {
  for await (const { key, value } of items.scan(baseOf(prefix)))
    if (typeof value !== 'object' || value === null || !('quorateLock' in value)) yield key
}

/** Converts an `ArrayBuffer` to a `Uint8Array`, which the cache can store. Other values are returned unchanged. */
const asStored = (value: unknown): StorageValue =>
  (types.isArrayBuffer(value) ? new Uint8Array(value) : value) as StorageValue

/**
 * Appends a colon if it is missing, so that the prefix `a` matches `a:b` but not `ab`. unstorage includes the colon, but direct callers of
 * the driver may not.
 */
const baseOf = (prefix = ''): string => (prefix === '' || prefix.endsWith(':') ? prefix : `${prefix}:`)

/** Text without a unit, as from an environment variable, counts as seconds. */
const hasUnit = (ttl: unknown): ttl is Exclude<Duration, number> =>
  typeof ttl === 'string' && /\d(?:ms|[smhd])$/.test(ttl)

/**
 * Converts seconds or a duration to ms, rounding up. Returns undefined for no expiry, and 0 if the item has already expired. As with other
 * drivers, a TTL of 0 or `NaN` means no expiry. Nitro gives -1 for items that are not to be kept.
 */
function toTtlMs(ttl: unknown): number | undefined {
  const ms = hasUnit(ttl) ? durationMs(ttl, 'ttl') : Number(ttl ?? 0) * 1000
  if (ms === 0 || Object.is(ttl, Number.NaN) || ms > TEN_YEARS_MS) return undefined
  // Any other non-numeric value becomes `NaN`, which the cache refuses.
  return Math.max(0, Math.ceil(ms))
}

/**
 * Returns an item's metadata. `version` increases with every change to the item, and `expires` uses the cluster's clock. `ttl` is rounded
 * to whole seconds, because unstorage's server puts it in the `cache-control` header.
 */
function metaOf(entry: Entry<StorageValue> | undefined): StorageMeta | null {
  if (entry === undefined) return null
  const { version, expiresAt, ttl } = entry
  if (expiresAt === undefined || ttl === undefined) return { version }
  return { version, expires: new Date(expiresAt), ttl: Math.round(ttl / 1000) }
}

/** Throws the first failure, if any. It takes settled results so that no operation is still running when the error is thrown. */
function throwFirst(results: readonly PromiseSettledResult<unknown>[]): void {
  for (const result of results) if (result.status === 'rejected') throw result.reason
}
