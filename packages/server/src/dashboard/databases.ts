// What the key browser needs to know of the stores: the cache, which is database 0, and the other Redis databases.
import {
  DATABASES,
  evictionPolicyOf,
  FILL_LEASE_PREFIX,
  isTagStateKey,
  mayEvictBy,
  pinnedDatabaseOf,
  type RedisSettings,
  type ScannedEntry,
  startsWith,
  withoutDatabase,
} from '@quorate/protocol'

/** The cache, the databases of the plain port, and those of the cluster port, which are the slowest to search and the least used. */
export const SEARCH_ORDER: readonly number[] = Array.from(
  { length: DATABASES },
  (_, at) => (DATABASES - at) % DATABASES,
)

export const isInternalKey = (key: Uint8Array): boolean =>
  startsWith(key, FILL_LEASE_PREFIX) || isTagStateKey(key)

/** All keys of the plain port are pinned, and their database's policy decides (docs/internals/eviction.md). */
export function isEvictable(entry: ScannedEntry, redis: RedisSettings): boolean {
  const { key, pinned } = entry
  if (pinned !== true) return redis.cachePolicy !== 'noeviction'
  const database = pinnedDatabaseOf(key)
  const policy = database === undefined ? 'noeviction' : evictionPolicyOf({ redis }, database.number)
  const isLock = redis.lockPrefixes?.some((prefix) => startsWith(withoutDatabase(key), Buffer.from(prefix)))
  return mayEvictBy(policy, entry) && isLock !== true
}
