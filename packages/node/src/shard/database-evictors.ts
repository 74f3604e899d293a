// The evictors of a leader's pinned databases. A database gets one only when it has a policy and nears its quota.
import { evictionPolicyOf, type PinnedDatabase, pinnedDatabases, type RedisSettings } from '@quorate/protocol'
import type { ReplicaHost } from '../replication/group/host.ts'
import { DatabaseEvictor, type DatabaseEvictorDeps, EVICTION_START } from './database-evictor.ts'
import { databaseQuotaOf } from './database-quotas.ts'

/** A new leader has counted no reads. It waits this long, unless writes are refused, so that it does not evict the hot keys. */
const WARM_UP_MS = 2_000

export interface DatabaseEvictorsDeps extends Omit<DatabaseEvictorDeps, 'host' | 'warmAt'> {
  readonly host: DatabaseEvictorDeps['host'] & Pick<ReplicaHost, 'redisSettings'>
  readonly isTracked: (key: Uint8Array) => boolean
}

/** Only a leader may call `makeRoom` and `maybeEvict`. */
export class DatabaseEvictors {
  readonly #deps: DatabaseEvictorsDeps
  /** By slot. Invariant: all were made under `#settings`. */
  readonly #evictors = new Map<number, DatabaseEvictor>()
  #settings: RedisSettings | null = null
  #warmAt = 0

  constructor(deps: DatabaseEvictorsDeps) {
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
    return database !== undefined && this.#evictorOf(database)?.makeRoom(growth) === true
  }

  maybeEvict(): void {
    const { host, replica } = this.#deps
    const start = databaseQuotaOf(host.map) * EVICTION_START
    if (this.#evictors.size === 0 && (start === 0 || replica.state.stats.pinnedBytes <= start)) return
    this.#checkSettings()
    for (const database of pinnedDatabases)
      if (this.#evictors.has(database.slot) || replica.state.pinnedBytesIn(database.slot) > start)
        this.#evictorOf(database)?.maybeEvict()
  }

  stop(): void {
    if (this.#evictors.size === 0) return
    for (const evictor of this.#evictors.values()) evictor.stop()
    this.#evictors.clear()
  }

  #checkSettings(): void {
    const settings = this.#deps.host.redisSettings()
    if (settings !== this.#settings) this.stop()
    this.#settings = settings
  }

  /** Returns null under `noeviction`. */
  #evictorOf(database: PinnedDatabase): DatabaseEvictor | null {
    const known = this.#evictors.get(database.slot)
    if (known !== undefined) return known
    const { host, isTracked } = this.#deps
    const redis = host.redisSettings()
    const policy = evictionPolicyOf({ redis }, database.number)
    if (policy === 'noeviction') return null
    const lockPrefixes = (redis.lockPrefixes ?? []).map((one) =>
      Buffer.concat([database.prefix, Buffer.from(one)]),
    )
    const evictor = new DatabaseEvictor(
      { ...this.#deps, warmAt: this.#warmAt },
      { database, policy, lockPrefixes, isTracked },
    )
    this.#evictors.set(database.slot, evictor)
    return evictor
  }
}
