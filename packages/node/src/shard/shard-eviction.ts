/**
 * Decides when and how much a leader evicts for its shard's size limit (docs/internals/eviction.md).
 *
 * When the shard exceeds the limit, the leader evicts up to 256 entries at a time, until the shard is 1/32 below the limit. After an
 * operator lowers the limit, the leader evicts up to 256 entries or 4 MiB every 100 ms, so that clients notice little. It skips the pause
 * while writes outrun it or are refused. Meanwhile it admits writes up to 1.25 times the smallest size that the shard has reached.
 */
import { LEVEL_MIN, PINNED_FRACTION, type Victim } from '@quorate/protocol'
import {
  EVICTION_SLACK,
  KEPT_FRACTION,
  type ShardState,
  type ShardStats,
  type VictimRequest,
} from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import { byteLimitOf } from './byte-limit.ts'
import { neverEvicts, PolicyRecorder } from './cache-policy.ts'
import { DatabaseEvictions } from './database-evictions.ts'
import { type QuotaId, statsWithoutDatabases } from './database-quotas.ts'
import { type EvictionQuota, Evictor, type EvictorDeps } from './evictor.ts'
import { type ExpirySweeper, removalBatchSize } from './expiry-sweeper.ts'
import type { ShardBarriers } from './near/shard-barriers.ts'
import { HEADROOM, ShrinkThrottle } from './shrink-throttle.ts'

/** This far above the limit, eviction is falling behind, and writes would soon be refused. */
const URGENT_EXCESS = 1 / 16
/**
 * Eviction skips entries that near caches hold, but at most this many in a row. A longer streak means that the shard has hardly any other
 * entries, so they are evicted too.
 */
const SKIPPED_MAX = 4_096

/** The rows that the collector has yet to free: the pages of deleted collections, and stored replies. */
export interface Garbage {
  garbageBytes(): number
  pinnedGarbageBytes(slot: number): number
  knownPinnedGarbageBytes(slot: number): number
  lockGarbageBytes(): number
  /** Returns null while the size is not known. */
  replyBytes(quota: QuotaId): number | null
}

export interface ShardEvictionDeps extends EvictorDeps {
  readonly barriers: Pick<ShardBarriers, 'current'>
  readonly sweeper: Pick<ExpirySweeper, 'flush'>
  readonly garbage: () => Garbage
}

const noEntries = { keys: 0, bytes: 0 }

export class ShardEviction implements EvictionQuota {
  readonly inDatabases = false
  readonly databases: DatabaseEvictions
  readonly #deps: ShardEvictionDeps
  readonly #pendingBytes: () => number
  readonly #evictor: Evictor
  readonly #recorder: PolicyRecorder
  readonly #shrinkThrottle = new ShrinkThrottle()
  /** Number of consecutive victims skipped because near caches hold them. */
  #skipped = 0
  /** Size of the largest write that was refused for lack of space. Eviction frees enough space for it. */
  #neededBytes = 0
  /**
   * The last log index when this leader was elected. The state's size includes the writes of earlier leaders only once this index is
   * applied.
   */
  #termStart = Number.POSITIVE_INFINITY
  /** Only the first of consecutive rounds waits for a sweep. Otherwise a steady stream of expiries would slow eviction down. */
  #phase: 'idle' | 'sweeping' | 'evicting' = 'idle'
  /** The shard's limit when this replica last began to evict, or 0 if it never has. */
  limitAtEviction = 0

  /** `pendingBytes` returns the growth that is admitted and not yet applied. */
  constructor(deps: ShardEvictionDeps, pendingBytes: () => number) {
    this.#deps = deps
    this.#pendingBytes = pendingBytes
    this.#evictor = new Evictor(deps, this)
    this.#recorder = new PolicyRecorder(deps)
    this.databases = new DatabaseEvictions({
      ...deps,
      garbageBytes: (slot) =>
        deps.garbage().knownPinnedGarbageBytes(slot) + (deps.garbage().replyBytes(slot) ?? Infinity),
      isTracked: (key) => deps.barriers.current?.isTracked(key) === true,
    })
  }

  get hasAppliedEarlierTerms(): boolean {
    return this.#state.appliedIndex >= this.#termStart
  }

  /** True under the policy `noeviction`. */
  get isOff(): boolean {
    return neverEvicts(this.#deps.host, this.#state)
  }

  get isEnforced(): boolean {
    return this.#leads && !this.isOff
  }

  get #leads(): boolean {
    const { host, replica } = this.#deps
    return (
      replica.isLeader && replica.raft.servesReads && this.hasAppliedEarlierTerms && host.hasLevel(LEVEL_MIN)
    )
  }

  roleChanged(): void {
    const { isLeader, raft } = this.#deps.replica
    if (!isLeader) {
      this.#termStart = Number.POSITIVE_INFINITY
      this.#neededBytes = 0
      this.#shrinkThrottle.end()
      this.databases.stop()
    } else if (this.#termStart === Number.POSITIVE_INFINITY) {
      this.#termStart = raft.lastIndex
      this.#state.eviction.beginWarmUp()
      this.databases.beginWarmUp()
    }
    this.maybeEvict()
  }

  /** Returns false, and starts to evict, if the shard cannot grow by this much. */
  fitsOrEvicts(growth: number): boolean {
    const limit = this.#limit
    const added = this.#pendingBytes() + growth
    // Nearly all writes fit even beside the stored replies.
    if (statsWithoutDatabases(this.#state).bytes + added <= limit * (1 + HEADROOM)) return true
    const stats = this.#stats
    const ceiling = this.#isSizeKnown
      ? this.#shrinkThrottle.ceiling(limit, stats)
      : this.#shrinkThrottle.lastCeiling(limit)
    if (stats.bytes + added <= ceiling) return true
    // Do not evict for a write that would not fit even in an empty shard.
    if (growth <= ceiling - limit * PINNED_FRACTION) this.#neededBytes = Math.max(this.#neededBytes, growth)
    this.maybeEvict()
    return false
  }

  /** Evicts entries if necessary. Called when log entries are applied, the role changes or a write is refused. */
  maybeEvict(): void {
    // The later parts of a large log entry may free what its earlier parts have added.
    if (this.#state.isPartlyApplied) return
    this.#recorder.maybeRecord()
    const limit = this.#limit
    const { keys, bytes } = limit === 0 ? noEntries : statsWithoutDatabases(this.#state)
    this.#state.eviction.setUsage({ keys, bytes, limit, isLeader: this.#deps.replica.isLeader })
    if (limit === 0) return this.#shrinkThrottle.end()
    if (!this.#leads) return this.stop()
    this.databases.maybeEvict()
    if (this.isOff) this.#shrinkThrottle.end()
    else this.#evictor.beginRound()
  }

  stop(): void {
    this.databases.stop()
    this.#evictor.cancelPause()
  }

  nextRequest(): VictimRequest | null {
    if (this.#phase === 'sweeping') return null
    const bytes = this.#excess()
    if (bytes === 0) this.#phase = 'idle'
    else if (this.#phase === 'evicting') this.#deps.sweeper.flush()
    else this.#phase = this.#deps.sweeper.flush(this.#swept) ? 'sweeping' : 'evicting'
    if (this.#phase !== 'evicting') return null
    const { stats } = this.#state
    this.limitAtEviction = this.#limit
    const averageBytes = stats.bytes / Math.max(1, stats.keys)
    const count = Math.min(removalBatchSize(stats, fixed.evictEntries), Math.ceil(bytes / averageBytes))
    const isUrgent = this.#neededBytes > 0 || this.#stats.bytes > this.#limit * (1 + URGENT_EXCESS)
    return { bytes, count, isUrgent, keptBytesMax: this.#keptExcess() }
  }

  /** Returns how much of the kept entries is not to be spared. They give way to a write that would not fit beside them. */
  #keptExcess(): number {
    const [limit, stats] = [this.#limit, this.#stats]
    const room = this.#shrinkThrottle.ceiling(limit, stats) - stats.pinnedBytes - this.#neededBytes
    return this.#state.eviction.keptBytes - Math.min(limit * KEPT_FRACTION, room)
  }

  readonly #swept = (): void => {
    this.#phase = 'evicting'
    this.maybeEvict()
  }

  search(request: VictimRequest): void {
    const { host, replica } = this.#deps
    const advance = (step: ReturnType<ShardState['eviction']['begin']>): void => {
      if (step.type === 'victims') return this.#evictor.evict(step.victims && this.#skipTracked(step.victims))
      const read = host.store.walk(replica.group, replica.generation, step.walk)
      this.#evictor.afterRead(read, (walked) => advance(step.complete(walked)))
    }
    advance(this.#state.eviction.begin(request))
  }

  /** Skips the shrink throttle's pause if refused writes are waiting for space. */
  pauseMs(): number {
    return this.#neededBytes === 0 ? this.#shrinkThrottle.pauseMs(this.#stats) : 0
  }

  get #state(): ShardState {
    return this.#deps.replica.state
  }

  /** The sizes that count against the limit. Replies count as entries until the leader has found them. */
  get #stats(): ShardStats {
    const stats = statsWithoutDatabases(this.#state)
    const replyBytes = this.#deps.garbage().replyBytes('shard') ?? 0
    return replyBytes === 0 ? stats : { ...stats, bytes: stats.bytes - replyBytes }
  }

  get #isSizeKnown(): boolean {
    return !this.#state.isPartlyApplied && this.#deps.garbage().replyBytes('shard') !== null
  }

  get #limit(): number {
    return byteLimitOf(this.#deps.host, this.#state)
  }

  /** Returns how many bytes to evict. */
  #excess(): number {
    if (!this.#isSizeKnown) return 0
    const limit = this.#limit
    const stats = this.#stats
    const { pinnedBytes } = stats
    // Known garbage counts as freed. Otherwise the shard would be emptied while the collector works.
    const bytes = Math.max(pinnedBytes, stats.bytes - this.#deps.garbage().garbageBytes())
    const ceiling = this.#shrinkThrottle.ceiling(limit, stats)
    const refused = this.#neededBytes === 0 ? 0 : bytes + this.#pendingBytes() + this.#neededBytes - ceiling
    if (refused <= 0) this.#neededBytes = 0
    const above = Math.max(bytes - limit, refused)
    if (above <= 0) return 0
    return Math.min(above + limit * EVICTION_SLACK, bytes - pinnedBytes)
  }

  /** Skips the victims that near caches hold. Near cache hits never reach this node, so the hottest entries would appear unused. */
  #skipTracked(victims: readonly Victim[]): readonly Victim[] {
    const barrier = this.#deps.barriers.current
    const others = victims.filter(({ key }) => barrier?.isTracked(key) !== true)
    this.#skipped = others.length > 0 ? 0 : this.#skipped + victims.length
    return this.#skipped > Math.min(SKIPPED_MAX, this.#state.stats.keys) ? victims : others
  }
}
