// The evictions of a leader's pinned databases. A database gets one only when it has a policy and nears its quota.
import { evictionPolicyOf, type PinnedDatabase, pinnedDatabases, type RedisSettings } from '@quorate/protocol'
import { DatabaseEviction, type DatabaseEvictionDeps, EVICTION_START } from './database-eviction.ts'
import { databaseQuotaOf } from './database-quotas.ts'

/** A new leader has counted no reads. It waits this long, unless writes are refused, so that it does not evict the hot keys. */
const WARM_UP_MS = 2_000

export interface DatabaseEvictionsDeps extends Omit<DatabaseEvictionDeps, 'warmAt'> {
  readonly isTracked: (key: Uint8Array) => boolean
}

/** Only a leader may call `makeRoom` and `maybeEvict`. */
export class DatabaseEvictions {
  readonly #deps: DatabaseEvictionsDeps
  /** By slot. Invariant: all were made under `#settings`. */
  readonly #evictions = new Map<number, DatabaseEviction>()
  #settings: RedisSettings | null = null
  #warmAt = 0

  constructor(deps: DatabaseEvictionsDeps) {
    this.#deps = deps
  }

  /** Called when this replica becomes the leader. */
  beginWarmUp(): void {
    this.#warmAt = this.#deps.host.now() + WARM_UP_MS
  }

  /** Evicts for a write that does not fit into the slot's database. Returns false if that cannot help. */
  makeRoom(slot: number, growth: number): boolean {
    this.#checkSettings()
    const database = pinnedDatabases.find((one) => one.slot === slot)
    return database !== undefined && this.#evictionOf(database)?.makeRoom(growth) === true
  }

  maybeEvict(): void {
    const { host, replica } = this.#deps
    const start = databaseQuotaOf(host.map) * EVICTION_START
    if (this.#evictions.size === 0 && (start === 0 || replica.state.stats.pinnedBytes <= start)) return
    this.#checkSettings()
    for (const database of pinnedDatabases)
      if (this.#evictions.has(database.slot) || replica.state.pinnedBytesIn(database.slot) > start)
        this.#evictionOf(database)?.maybeEvict()
  }

  stop(): void {
    if (this.#evictions.size === 0) return
    for (const eviction of this.#evictions.values()) eviction.stop()
    this.#evictions.clear()
  }

  #checkSettings(): void {
    const settings = this.#deps.host.redisSettings()
    if (settings !== this.#settings) this.stop()
    this.#settings = settings
  }

  /** Returns null under `noeviction`. */
  #evictionOf(database: PinnedDatabase): DatabaseEviction | null {
    const known = this.#evictions.get(database.slot)
    if (known !== undefined) return known
    const { host, isTracked } = this.#deps
    const redis = host.redisSettings()
    const policy = evictionPolicyOf({ redis }, database.number)
    if (policy === 'noeviction') return null
    const lockPrefixes = (redis.lockPrefixes ?? []).map((one) =>
      Buffer.concat([database.prefix, Buffer.from(one)]),
    )
    const eviction = new DatabaseEviction(
      { ...this.#deps, warmAt: this.#warmAt },
      { database, policy, lockPrefixes, isTracked },
    )
    this.#evictions.set(database.slot, eviction)
    return eviction
  }
}
