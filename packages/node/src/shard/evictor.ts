/**
 * Keeps a shard within its size limit (docs/internals/eviction.md). The leader admits a write only if it fits together with all
 * writes in flight, and proposes evictions as soon as the shard exceeds the limit. Apply never checks the limit.
 *
 * When the shard exceeds the limit, the leader evicts up to 256 entries at a time, until the shard is 1/32 below the limit. After an
 * operator lowers the limit, the leader evicts up to 256 entries or 4 MiB every 100 ms, so that clients notice little. It skips the pause
 * while writes outrun it or are refused. Meanwhile it admits writes up to 1.25 times the smallest size that the shard has reached. A new
 * lock is admitted if it fits into the reserve or into the tenth.
 */
import {
  commandExpansionMax,
  encodeSection,
  isPinnedDatabaseSlot,
  limits,
  type OverloadReason,
  type SectionHeader,
  type Victim,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import {
  ENTRY_OVERHEAD_BYTES,
  EVICTION_SLACK,
  type ShardState,
  type ShardStats,
} from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { ShardBarriers } from './near/shard-barriers.ts'
import type { Requester } from '../base/requests.ts'
import { byteLimitOf } from './byte-limit.ts'
import { DatabaseEvictors } from './database-evictors.ts'
import { DatabaseQuotas, pinnedGrowthBySlot, statsWithoutDatabases } from './database-quotas.ts'
import type { Rejection } from '../base/overloads.ts'
import { removalBatchSize } from './expiry-sweeper.ts'
import type { Replica } from '../replication/group/replica.ts'
import { PINNED_FRACTION, ShrinkThrottle } from './shrink-throttle.ts'
import { findVictims } from './find-victims.ts'

/** Delay before continuing an unfinished search for victims. The search may first have to lower the use counter of every entry. */
export const EVICT_RETRY_MS = 1
/** Delay before retrying when nothing could be evicted. */
export const EVICT_IDLE_MS = 100

/** Maximum number of bytes by which an entry can be larger than the command that creates it. */
const commandGrowth = (level: number): number => ENTRY_OVERHEAD_BYTES + commandExpansionMax(level)
/** Like `commandGrowth`, for one change in a transaction. A change is encoded with 8 bytes in addition to its key and value. */
const CHANGE_GROWTH = ENTRY_OVERHEAD_BYTES - 8
/** Bytes that `admit` charges for a lock in addition to its key and value. A lock section has 33 bytes of overhead. */
const LOCK_GROWTH = 33 + commandGrowth(0)
/** Maximum size of a lock. Its value has 66 bytes in addition to the holder's name. */
const LOCK_BYTES_MAX = limits.shortKeyBytes + 66 + limits.lockHolderBytes + LOCK_GROWTH
/**
 * Fraction of the limit reserved for locks, on top of `PINNED_FRACTION`, so that other pinned entries cannot block a lock-based election.
 * The state does not track the size of locks, so each is charged the maximum size.
 */
const LOCK_RESERVE_FRACTION = 0.05

/** This far above the limit, eviction is falling behind, and writes would soon be refused. */
const URGENT_EXCESS = 1 / 16
/**
 * `replace` commands may grow the pinned entries up to this fraction of the shard's limit. They need a separate bound because, when it
 * admits a `replace`, the leader does not know whether the entry is pinned.
 */
const PINNED_GROWTH_FRACTION = 0.2

/**
 * Eviction skips entries that near caches hold, but at most this many in a row. A longer streak means that the shard has hardly any other
 * entries, so they are evicted too.
 */
const SKIPPED_MAX = 4_096

/** The net change in size that a program's effects make. It may be negative. */
export interface ProgramGrowth {
  readonly slot: number
  readonly bytes: number
  /** The change in the size of pinned entries. */
  readonly pinnedBytes: number
  readonly removesFirst: boolean
  /**
   * Returns true if, among these entries, the program's garbage is at least twice its growth, as after a trim that writes the remaining
   * members anew.
   */
  readonly shrinks: (counted: 'all' | 'pinned') => boolean
}

/** The function that releases the reserved space, the status to store as the program's result, or a refusal that the client retries. */
export type ProgramAdmission = (() => void) | 'pinnedFull' | 'databaseFull' | Rejection

/** The pages of deleted collections that the collector has yet to free. */
export interface Garbage {
  garbageBytes(): number
  pinnedGarbageBytes(slot: number): number
  knownPinnedGarbageBytes(slot: number): number
}

interface Reservation {
  readonly growth: number
  readonly pinned: number
  readonly locks: number
  readonly databases: readonly SlotGrowth[]
}

type SlotGrowth = readonly [slot: number, bytes: number]

const noSlots: readonly SlotGrowth[] = []
const noEntries = { keys: 0, bytes: 0 }

export class Evictor {
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  readonly #propose: () => void
  readonly #databases: DatabaseQuotas
  readonly #databaseEvictors: DatabaseEvictors
  readonly #barriers: Pick<ShardBarriers, 'current'>
  readonly #lockCount: () => number
  readonly #garbage: () => Garbage
  /** Number of consecutive victims skipped because near caches hold them. */
  #skipped = 0
  /** Upper bound on the bytes that admitted but unapplied writes can add to the shard. */
  #pending = 0
  #pendingPinned = 0
  /** Number of new locks among the pending writes. */
  #pendingLocks = 0
  /** Size of the largest write that was refused for lack of space. Eviction frees enough space for it. */
  #neededBytes = 0
  /**
   * The last log index when this leader was elected. The state's size includes the writes of earlier leaders only once this index is
   * applied.
   */
  #termStart = Number.POSITIVE_INFINITY
  #busy = false
  #timer: Timer | null = null
  readonly #shrinkThrottle = new ShrinkThrottle()

  constructor(
    host: ReplicaHost,
    replica: Replica<ShardState>,
    propose: () => void,
    barriers: Pick<ShardBarriers, 'current'>,
    lockCount: () => number,
    garbage: () => Garbage,
  ) {
    this.#garbage = garbage
    this.#lockCount = lockCount
    this.#barriers = barriers
    this.#host = host
    this.#replica = replica
    this.#propose = propose
    this.#databases = new DatabaseQuotas(host.map, replica)
    this.#databaseEvictors = new DatabaseEvictors({
      host,
      replica,
      propose,
      garbageBytes: (slot) => garbage().knownPinnedGarbageBytes(slot),
      isTracked: (key) => barriers.current?.isTracked(key) === true,
    })
  }

  roleChanged(): void {
    const { isLeader, raft } = this.#replica
    if (!isLeader) {
      this.#termStart = Number.POSITIVE_INFINITY
      this.#neededBytes = 0
      this.#shrinkThrottle.end()
      this.#databaseEvictors.stop()
    } else if (this.#termStart === Number.POSITIVE_INFINITY) {
      this.#termStart = raft.lastIndex
      this.#state.eviction.beginWarmUp()
      this.#databaseEvictors.beginWarmUp()
    }
    this.maybeEvict()
  }

  /**
   * If the write fits, reserves space for it and returns a wrapped requester that releases the reservation. Otherwise returns the overload
   * reason.
   */
  admit(
    { kind, bytes, count, changes, pins, keeps, level }: SectionHeader,
    requester: Requester,
    section: Uint8Array,
  ): Requester | OverloadReason {
    const limit = this.#limit
    if (limit === 0) return requester
    // The state's size may not yet include writes that an earlier leader admitted.
    if (!this.#hasAppliedEarlierTerms) return 'not_ready'
    const growth = bytes + count * commandGrowth(level) + changes * CHANGE_GROWTH
    const { pinnedBytes } = this.#stats
    const slots = pins || keeps ? [...pinnedGrowthBySlot(section, growth)] : noSlots
    const databases = slots.length === 0 ? noSlots : slots.filter(([slot]) => isPinnedDatabaseSlot(slot))
    const pinsInShard = databases.length < slots.length
    const locks = kind === 'lock' ? 1 : 0
    const isReserved = locks > 0 && this.#fitsLockReserve(this.#pendingLocks + locks)
    const pinnedFraction =
      pins && !isReserved ? PINNED_FRACTION : keeps && pinnedBytes > 0 ? PINNED_GROWTH_FRACTION : Infinity
    if (pinsInShard && pinnedBytes + this.#pendingPinned + growth > limit * pinnedFraction)
      return 'protected_entries'
    for (const [slot, added] of databases)
      if (!isReserved && !this.#databases.fits(slot, added))
        return this.#databaseEvictors.makeRoom(slot, added) ? 'eviction' : 'protected_entries'
    // What a pinned database holds does not count against the shard's own limit.
    const inShard = Math.max(
      0,
      databases.reduce((rest, [, added]) => rest - added, growth),
    )
    if (inShard > 0 && !this.#fitsOrEvicts(inShard)) return 'eviction'
    const pinned = pinsInShard && (pins || pinnedBytes > 0) ? growth : 0
    const ended = this.#reserve({ growth: inShard, pinned, locks, databases })
    return {
      answers: (answers) => (ended(), requester.answers(answers)),
      refused: (code) => (ended(), requester.refused(code)),
      open: (code) => (ended(), requester.open(code)),
    }
  }

  /** Admits a program after its run, because a short script can write megabytes. A program that grows nothing is always admitted. */
  admitProgram({ slot, bytes, pinnedBytes, removesFirst, shrinks }: ProgramGrowth): ProgramAdmission {
    const limit = this.#limit
    if (limit === 0) return () => {}
    const inDatabase = isPinnedDatabaseSlot(slot) ? pinnedBytes : 0
    const growth = Math.max(0, bytes - inDatabase)
    const pinned = Math.max(0, pinnedBytes - inDatabase)
    if (inDatabase > 0 && !this.#databases.fits(slot, inDatabase, removesFirst) && !shrinks('pinned')) {
      if (this.#databaseEvictors.makeRoom(slot, inDatabase)) return 'eviction'
      // The client tries again while the collector frees space, for example after FLUSHDB. Admitting the program at once would exceed the
      // quota if the pages turn out to be alive, as they do after RENAME.
      const garbageBytes = this.#garbage().pinnedGarbageBytes(slot)
      return this.#databases.willFit(slot, inDatabase, removesFirst, garbageBytes)
        ? 'eviction'
        : 'databaseFull'
    }
    if (pinned > 0 && this.#stats.pinnedBytes + this.#pendingPinned + pinned > limit * PINNED_FRACTION)
      return 'pinnedFull'
    if (growth > 0 && !this.#fitsOrEvicts(growth)) return 'eviction'
    const databases = inDatabase > 0 ? [[slot, inDatabase] as const] : noSlots
    return this.#reserve({ growth, pinned, locks: 0, databases })
  }

  /** Returns false, and starts to evict, if the shard cannot grow by this much. */
  #fitsOrEvicts(growth: number): boolean {
    const limit = this.#limit
    const stats = this.#stats
    const ceiling = this.#shrinkThrottle.ceiling(limit, stats)
    if (stats.bytes + this.#pending + growth <= ceiling) return true
    // Do not evict for a write that would not fit even in an empty shard.
    if (growth <= ceiling - limit * PINNED_FRACTION) this.#neededBytes = Math.max(this.#neededBytes, growth)
    this.maybeEvict()
    return false
  }

  /** Returns the function that releases the reservation. */
  #reserve(reservation: Reservation): () => void {
    this.#count(reservation, 1)
    return () => this.#count(reservation, -1)
  }

  #count({ growth, pinned, locks, databases }: Reservation, sign: 1 | -1): void {
    this.#pending += sign * growth
    this.#pendingPinned += sign * pinned
    this.#pendingLocks += sign * locks
    for (const [slot, bytes] of databases) this.#databases.reserve(slot, sign * bytes)
  }

  /** Returns false if a lock whose key and value total `bytes` cannot be admitted unless other pinned entries are removed first. */
  hasRoomForLock(bytes: number): boolean {
    const limit = this.#limit
    if (limit === 0 || this.#fitsLockReserve(1)) return true
    return this.#stats.pinnedBytes + bytes + LOCK_GROWTH <= limit * PINNED_FRACTION
  }

  /** Evicts entries if necessary. Called when log entries are applied, the role changes or a write is refused. */
  maybeEvict(): void {
    // The later parts of a large log entry may free what its earlier parts have added.
    if (this.#state.isPartlyApplied) return
    const limit = this.#limit
    const { keys, bytes } = limit === 0 ? noEntries : this.#stats
    this.#state.eviction.setUsage({ keys, bytes, limit, isLeader: this.#replica.isLeader })
    if (limit === 0) return this.#shrinkThrottle.end()
    if (!this.#leads) return this.stop()
    this.#databaseEvictors.maybeEvict()
    if (this.#busy || this.#timer !== null) return
    const excess = this.#excess()
    if (excess === 0) return
    // Like any change, an eviction uses memory until the next checkpoint, so wait if memory is full. A full disk does not stop eviction.
    if (this.#host.memory.admission === 'overloaded') return this.#scheduleCheck(EVICT_IDLE_MS)
    this.#busy = true
    const averageBytes = this.#state.stats.bytes / Math.max(1, this.#state.stats.keys)
    const count = Math.min(
      removalBatchSize(this.#state.stats, fixed.evictEntries),
      Math.ceil(excess / averageBytes),
    )
    const isUrgent = this.#neededBytes > 0 || bytes > limit * (1 + URGENT_EXCESS)
    findVictims(this.#host, this.#replica, { bytes: excess, count, isUrgent }, (victims) =>
      this.#evict(victims && this.#skipTracked(victims)),
    )
  }

  stop(): void {
    this.#databaseEvictors.stop()
    this.#timer?.cancel()
    this.#timer = null
  }

  get #state(): ShardState {
    return this.#replica.state
  }

  get #stats(): ShardStats {
    return statsWithoutDatabases(this.#state)
  }

  get #limit(): number {
    return byteLimitOf(this.#host, this.#state)
  }

  get #hasAppliedEarlierTerms(): boolean {
    return this.#replica.state.appliedIndex >= this.#termStart
  }

  get #leads(): boolean {
    return this.#replica.isLeader && this.#replica.raft.servesReads && this.#hasAppliedEarlierTerms
  }

  #fitsLockReserve(newLocks: number): boolean {
    return (this.#lockCount() + newLocks) * LOCK_BYTES_MAX <= this.#limit * LOCK_RESERVE_FRACTION
  }

  /** Returns how many bytes to evict. */
  #excess(): number {
    const limit = this.#limit
    const stats = this.#stats
    const { pinnedBytes } = stats
    // Known garbage counts as freed. Otherwise the shard would be emptied while the collector works.
    const bytes = Math.max(pinnedBytes, stats.bytes - this.#garbage().garbageBytes())
    const ceiling = this.#shrinkThrottle.ceiling(limit, stats)
    const refused = this.#neededBytes === 0 ? 0 : bytes + this.#pending + this.#neededBytes - ceiling
    if (refused <= 0) this.#neededBytes = 0
    const above = Math.max(bytes - limit, refused)
    if (above <= 0) return 0
    return Math.min(above + limit * EVICTION_SLACK, bytes - pinnedBytes)
  }

  /** Skips the victims that near caches hold. Near cache hits never reach this node, so the hottest entries would appear unused. */
  #skipTracked(victims: readonly Victim[]): readonly Victim[] {
    const barrier = this.#barriers.current
    const others = victims.filter(({ key }) => barrier?.isTracked(key) !== true)
    this.#skipped = others.length > 0 ? 0 : this.#skipped + victims.length
    return this.#skipped > Math.min(SKIPPED_MAX, this.#state.stats.keys) ? victims : others
  }

  #evict(victims: readonly Victim[] | null): void {
    this.#busy = false
    if (!this.#leads) return
    if (victims === null) return this.#scheduleCheck(EVICT_IDLE_MS)
    if (victims.length === 0) return this.#scheduleCheck(EVICT_RETRY_MS)
    this.#busy = true
    const { group, proposals } = this.#replica
    const ended = (pauseMs: number): void => {
      this.#busy = false
      if (pauseMs === 0) this.maybeEvict()
      else this.#scheduleCheck(pauseMs)
    }
    proposals.enqueue({
      bytes: encodeSection({ kind: 'evict', group, victims }),
      requester: {
        // Skip the shrink throttle's pause if refused writes are waiting for space.
        answers: () => ended(this.#neededBytes === 0 ? this.#shrinkThrottle.pauseMs(this.#stats) : 0),
        refused: () => ended(EVICT_IDLE_MS),
        open: () => ended(EVICT_IDLE_MS),
      },
    })
    this.#host.turn.at('propose', this.#propose)
  }

  #scheduleCheck(pauseMs: number): void {
    if (!this.#leads) return
    this.#timer?.cancel()
    this.#timer = this.#host.timers.after(pauseMs, () => {
      this.#timer = null
      this.maybeEvict()
    })
  }
}
