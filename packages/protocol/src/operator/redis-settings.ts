// The settings of the Redis port that all nodes share. They are part of the cluster plan (docs/guide/from-redis.md).
import { pinnedDatabases } from '../keys/pinned-database.ts'

/**
 * What a full Redis database does, named as Redis's `maxmemory-policy`:
 * - `noeviction` refuses writes.
 * - `volatile-lru` evicts keys that have a time to live.
 * - `allkeys-lru` evicts any key.
 */
export const evictionPolicies = ['noeviction', 'volatile-lru', 'allkeys-lru'] as const
/** What a full Redis database does: `noeviction`, `volatile-lru` or `allkeys-lru`, as in Redis's `maxmemory-policy`. */
export type EvictionPolicy = (typeof evictionPolicies)[number]

/** What a full shard of the cache may do. It evicts by default. */
export const cachePolicies = ['allkeys-lru', 'noeviction'] as const

/** The settings of the Redis port that all nodes share. */
export interface RedisSettings {
  /**
   * True in every new cluster. While it is false, the plain Redis port refuses all commands, because its keys may still be where 0.11.0
   * kept them. `quorate redis --standalone on` sets it.
   */
  readonly standalone: boolean
  /** The eviction policies of the databases 16 to 31, by number. A database that is not listed has `noeviction`. */
  readonly policies: Readonly<Record<number, EvictionPolicy>>
  /**
   * What a full shard does with the keys of the cluster port and of Quorate's client. With `noeviction`, it refuses writes that add data.
   * Absent for the default, `allkeys-lru`.
   */
  readonly cachePolicy?: 'allkeys-lru' | 'noeviction'
  /** Exactly the strings under these prefixes are locks. If null, the port recognises locks by their commands and values. */
  readonly lockPrefixes: readonly string[] | null
}

/** Opens the plain port if `standalone` is false. It has no `--force`, so that a cluster with keys refuses it and names the steps. */
export const STANDALONE_COMMAND = 'quorate redis --standalone on'
export const STANDALONE_STEPS = 'docs/operations/tasks.md, "Open the Redis port"'
export const STANDALONE_OFF_REFUSAL =
  'standalone cannot be turned off: the --redis port is always one Redis; to spread keys over all shards, start the nodes with --redis-cluster, and use clients in cluster mode'

export const defaultRedisSettings: RedisSettings = { standalone: false, policies: {}, lockPrefixes: null }

export const isDefaultRedisSettings = ({
  standalone,
  policies,
  cachePolicy,
  lockPrefixes,
}: RedisSettings): boolean =>
  !standalone && Object.keys(policies).length === 0 && cachePolicy === undefined && lockPrefixes === null

/** Returns the policy of a stored database. The databases 0 to 15 belong to the cache. */
export const evictionPolicyOf = (
  { redis }: { readonly redis: RedisSettings },
  database: number,
): EvictionPolicy =>
  pinnedDatabases.some(({ number }) => number === database)
    ? (redis.policies[database] ?? 'noeviction')
    : (redis.cachePolicy ?? 'allkeys-lru')

/** Returns null if the value is malformed. Keeps fields that this release does not know. */
export function parseRedisSettings(value: unknown): RedisSettings | null {
  if (!isRecord(value)) return null
  const settings = { ...defaultRedisSettings, ...value } as Record<keyof RedisSettings, unknown>
  const { standalone, policies, cachePolicy, lockPrefixes } = settings
  const isValid =
    typeof standalone === 'boolean' &&
    isRecord(policies) &&
    Object.entries(policies).every(isPolicyOfDatabase) &&
    (cachePolicy === undefined || cachePolicies.some((known) => known === cachePolicy)) &&
    (lockPrefixes === null ||
      (Array.isArray(lockPrefixes) && lockPrefixes.every((prefix) => typeof prefix === 'string')))
  return isValid ? (settings as RedisSettings) : null
}

const isRecord = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const isPolicyOfDatabase = ([database, policy]: [string, unknown]): boolean =>
  pinnedDatabases.some(({ number }) => String(number) === database) &&
  evictionPolicies.some((known) => known === policy)
