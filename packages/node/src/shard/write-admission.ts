// Admits a write only if it fits into its quotas together with all writes in flight (docs/internals/eviction.md, "The limit"). Apply never
// checks a quota. A new lock is admitted if it fits into the reserve or into the tenth.
import {
  commandExpansionMax,
  isPinnedDatabaseSlot,
  limits,
  type OverloadReason,
  PINNED_FRACTION,
  type SectionHeader,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES, type ShardStats } from '@quorate/state-machine'
import type { Rejection } from '../base/overloads.ts'
import type { Requester } from '../base/requests.ts'
import { byteLimitOf } from './byte-limit.ts'
import { CacheQuota } from './cache-quota.ts'
import {
  databaseBytesIn,
  databaseQuotaOf,
  DatabaseQuotas,
  pinnedGrowthBySlot,
  statsWithoutDatabases,
} from './database-quotas.ts'
import { FullDatabases } from './full-databases.ts'
import type { ShardEviction, ShardEvictionDeps } from './shard-eviction.ts'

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

/**
 * `replace` commands may grow the pinned entries up to this fraction of the shard's limit. They need a separate bound because, when it
 * admits a `replace`, the leader does not know whether the entry is pinned.
 */
const PINNED_GROWTH_FRACTION = 0.2

/** The net change in size that a program's effects make. It may be negative. */
export interface ProgramGrowth {
  readonly slot: number
  readonly bytes: number
  /** The change in the size of pinned entries. */
  readonly pinnedBytes: number
  readonly removesFirst: boolean
  /** True if the program flushes its database. The sizes then leave out the entries that it flushes. */
  readonly flushes: boolean
  /**
   * Returns true if, among these entries, the program's garbage is at least twice its growth, as after a trim that writes the remaining
   * members anew.
   */
  readonly shrinks: (counted: 'all' | 'pinned') => boolean
}

/** The function that releases the reserved space, the status to store as the program's result, or a refusal that the client retries. */
export type ProgramAdmission = (() => void) | 'pinnedFull' | 'databaseFull' | Rejection

export interface WriteAdmissionDeps extends Pick<ShardEvictionDeps, 'host' | 'replica' | 'garbage'> {
  readonly lockCount: () => number
}

interface Reservation {
  readonly growth: number
  readonly pinned: number
  readonly locks: number
  readonly databases: readonly SlotGrowth[]
  /** True for a native write, whose real growth is not known before apply. */
  readonly isEstimate: boolean
}

type SlotGrowth = readonly [slot: number, bytes: number]

const noSlots: readonly SlotGrowth[] = []

export class WriteAdmission {
  readonly #deps: WriteAdmissionDeps
  readonly #eviction: ShardEviction
  readonly #databases: DatabaseQuotas
  readonly #cache: CacheQuota
  readonly #full: FullDatabases
  #pending = 0
  #pendingPinned = 0
  /** Number of new locks among the pending writes. */
  #pendingLocks = 0

  constructor(deps: WriteAdmissionDeps, eviction: ShardEviction) {
    this.#deps = deps
    this.#eviction = eviction
    this.#databases = new DatabaseQuotas(
      deps.host.map,
      deps.replica,
      (slot) => deps.garbage().replyBytes(slot) ?? 0,
    )
    this.#full = new FullDatabases(deps, this.#databases)
    this.#cache = new CacheQuota({ ...deps, pendingBytes: () => this.#pending })
  }

  stop(): void {
    this.#full.stop()
  }

  /** Upper bound on the bytes that admitted but unapplied writes can add to the shard. */
  get pendingBytes(): number {
    return this.#pending
  }

  /** True if entries count against a quota that evicts nothing. A write that exceeds such a quota fails, and is not repeated. */
  get usesFinalQuota(): boolean {
    return this.#limit > 0 && (this.#deps.replica.state.stats.pinnedBytes > 0 || this.#eviction.isOff)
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
    if (!this.#eviction.hasAppliedEarlierTerms) return 'not_ready'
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
    for (const [slot, added] of databases) {
      if (isReserved || this.#databases.fits(slot, added)) continue
      if (this.#mayGetRoom(slot, added, false)) return 'eviction'
      this.#full.refused(slot, added)
      return 'protected_entries'
    }
    // What a pinned database holds does not count against the shard's own limit.
    const inShard = Math.max(
      0,
      databases.reduce((rest, [, added]) => rest - added, growth),
    )
    if (inShard > 0 && this.#eviction.isOff) {
      const refusal = this.#cache.refusalOfSection(section, inShard)
      if (refusal !== null) return refusal
    } else if (inShard > 0 && !this.#eviction.fitsOrEvicts(inShard)) return 'eviction'
    const pinned = pinsInShard && (pins || pinnedBytes > 0) ? growth : 0
    const ended = this.#reserve({ growth: inShard, pinned, locks, databases, isEstimate: true })
    return {
      answers: (answers) => (ended(), requester.answers(answers)),
      refused: (code) => (ended(), requester.refused(code)),
      open: (code) => (ended(), requester.open(code)),
    }
  }

  /** Admits a program after its run, because a short script can write megabytes. A program that grows nothing is always admitted. */
  admitProgram(growth: ProgramGrowth): ProgramAdmission {
    const admission = this.#judgeProgram(growth)
    if (admission === 'databaseFull') this.#full.refused(growth.slot, growth.pinnedBytes)
    return admission === 'cache_full' ? 'databaseFull' : admission
  }

  /** Returns true if no quota would finally refuse programs that grow the slot by this much. It reserves and evicts nothing. */
  hasRoom(slot: number, pinnedBytes: number, bytes: number = pinnedBytes): boolean {
    const limit = this.#limit
    if (limit === 0) return true
    const inCache = isPinnedDatabaseSlot(slot) ? bytes - pinnedBytes : bytes
    if (inCache > 0 && this.#eviction.isOff && !this.#cache.fits(inCache)) return false
    if (isPinnedDatabaseSlot(slot)) return this.#databases.fits(slot, pinnedBytes)
    return this.#stats.pinnedBytes + this.#pendingPinned + pinnedBytes <= limit * PINNED_FRACTION
  }

  #judgeProgram({
    slot,
    bytes,
    pinnedBytes,
    removesFirst,
    flushes,
    shrinks,
  }: ProgramGrowth): ProgramAdmission {
    const limit = this.#limit
    if (limit === 0) return () => {}
    const inDatabase = isPinnedDatabaseSlot(slot) ? pinnedBytes : 0
    const growth = Math.max(0, bytes - inDatabase)
    const pinned = Math.max(0, pinnedBytes - inDatabase)
    if (inDatabase > 0 && flushes) {
      // Pending writes and the backlog of a flush take room only for a while, so the refusal is final only if the program alone is too large.
      if (!this.#databases.fits(slot, inDatabase - databaseBytesIn(this.#deps.replica.state, slot)))
        return inDatabase <= databaseQuotaOf(this.#deps.host.map) ? 'eviction' : 'databaseFull'
    } else if (inDatabase > 0 && !this.#databases.fits(slot, inDatabase, removesFirst) && !shrinks('pinned'))
      return this.#mayGetRoom(slot, inDatabase, removesFirst) ? 'eviction' : 'databaseFull'
    const excess =
      pinned > 0 ? this.#stats.pinnedBytes + this.#pendingPinned + pinned - limit * PINNED_FRACTION : 0
    // A collection under a lock prefix can fill this quota, and must then shrink as one in a full database does.
    if (excess > 0 && !shrinks('pinned'))
      return excess <= this.#deps.garbage().lockGarbageBytes() ? 'eviction' : 'pinnedFull'
    if (growth > 0 && this.#eviction.isOff) {
      const refusal = this.#cache.refusalOf(growth, removesFirst)
      if (refusal !== null && !shrinks('all')) return refusal
    } else if (growth > 0 && !this.#eviction.fitsOrEvicts(growth)) return 'eviction'
    const databases = inDatabase > 0 ? [[slot, inDatabase] as const] : noSlots
    return this.#reserve({ growth, pinned, locks: 0, databases, isEstimate: false })
  }

  /** Returns true if the write should be repeated, because the database evicts for it, or may turn out to hold less than it seems. */
  #mayGetRoom(slot: number, growth: number, removesFirst: boolean): boolean {
    if (this.#databases.flushBacklog(slot) > 0) return true
    const garbage = this.#deps.garbage()
    if (this.#eviction.databases.makeRoom(slot, growth) || garbage.replyBytes(slot) === null) return true
    // The client tries again while the collector frees space, for example after a DEL. Admitting the write at once would exceed the
    // quota if the pages turn out to be alive, as they do after RENAME. It also tries again if pending native writes, which may only
    // overwrite, have reserved the space.
    return this.#databases.mayFit(slot, growth, removesFirst, garbage.pinnedGarbageBytes(slot))
  }

  /** Returns the function that releases the reservation. */
  #reserve(reservation: Reservation): () => void {
    this.#count(reservation, 1)
    for (const [slot] of reservation.databases) this.#full.admitted(slot)
    return () => this.#count(reservation, -1)
  }

  #count({ growth, pinned, locks, databases, isEstimate }: Reservation, sign: 1 | -1): void {
    this.#pending += sign * growth
    if (isEstimate) this.#cache.estimatedBytes += sign * growth
    this.#pendingPinned += sign * pinned
    this.#pendingLocks += sign * locks
    for (const [slot, bytes] of databases) this.#databases.reserve(slot, sign * bytes, isEstimate)
  }

  /** Returns false if a lock whose key and value total `bytes` cannot be admitted unless other pinned entries are removed first. */
  hasRoomForLock(bytes: number): boolean {
    const limit = this.#limit
    if (limit === 0 || this.#fitsLockReserve(1)) return true
    return this.#stats.pinnedBytes + bytes + LOCK_GROWTH <= limit * PINNED_FRACTION
  }

  get #stats(): ShardStats {
    return statsWithoutDatabases(this.#deps.replica.state)
  }

  get #limit(): number {
    return byteLimitOf(this.#deps.host, this.#deps.replica.state)
  }

  #fitsLockReserve(newLocks: number): boolean {
    return (this.#deps.lockCount() + newLocks) * LOCK_BYTES_MAX <= this.#limit * LOCK_RESERVE_FRACTION
  }
}
