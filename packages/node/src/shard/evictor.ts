/**
 * Keeps a shard within its limit of bytes (docs/internals/time.md, "Eviction"). The leader admits a write only if it fits beside all writes
 * that are in flight, and proposes evictions as soon as the shard is above the limit. Apply never checks the limit.
 */
import {
  COMMAND_EXPANSION_MAX,
  encodeSection,
  limits,
  type OverloadReason,
  type SectionHeader,
  type Victim,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { ENTRY_OVERHEAD_BYTES, type ShardState } from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { ShardBarriers } from './near/shard-barriers.ts'
import type { Requester } from '../base/requests.ts'
import { byteLimitOf } from './byte-limit.ts'
import { removalBatchSize } from './expiry-sweeper.ts'
import type { Replica } from '../replication/group/replica.ts'
import { PINNED_FRACTION, ShrinkThrottle } from './shrink-throttle.ts'
import { VictimSource } from './victim-source.ts'

/** The pause before an unfinished search for victims continues. The search may first have to clear the visited bit of every entry. */
export const EVICT_RETRY_MS = 1
/** Pause if nothing could be evicted. */
export const EVICT_IDLE_MS = 100

/** The most by which an entry can be longer than the command that makes it. */
const COMMAND_GROWTH = ENTRY_OVERHEAD_BYTES + COMMAND_EXPANSION_MAX
/** The same for a change in a transaction, which has 8 bytes besides key and value. */
const CHANGE_GROWTH = ENTRY_OVERHEAD_BYTES - 8
/** The overhead that `admit` charges for a lock. Its section has 33 bytes in addition to key and value. */
const LOCK_GROWTH = 33 + COMMAND_GROWTH
/** The most that a lock can take. Its value has 66 bytes besides the holder's name. */
const LOCK_BYTES_MAX = limits.keyBytes + 66 + limits.lockHolderBytes + LOCK_GROWTH
/**
 * Part of the limit that is reserved for locks, on top of `PINNED_FRACTION`, so that other pinned entries cannot stop an election. The state does
 * not count the bytes of locks, so each lock counts as the largest.
 */
const LOCK_RESERVE_FRACTION = 0.05

/** Eviction starts above the limit and continues until the shard is this fraction below it, so that not every write causes one. */
const SLACK = 1 / 32
/** Part of the limit up to which pinned entries may grow by `replace`: the leader cannot know yet whether the replaced entry is pinned. */
const PINNED_GROWTH_FRACTION = 0.2

/** The evictor skips at most this many near-cached victims in a row. After that it evicts them too, because the shard has few others. */
const SKIPPED_MAX = 4_096

export class Evictor {
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  readonly #propose: () => void
  readonly #victims: VictimSource
  readonly #barriers: Pick<ShardBarriers, 'current'>
  readonly #lockCount: () => number
  /** The number of consecutive victims that were skipped because a near cache holds them. */
  #skipped = 0
  /** The most bytes by which sections that are queued or in the log may make the shard grow. */
  #pending = 0
  #pendingPinned = 0
  /** New locks among these sections. */
  #pendingLocks = 0
  /** The size of the largest section that was refused for lack of space. Eviction frees at least this much. */
  #neededBytes = 0
  /**
   * The last log index when this leader was elected. The shard's size includes the writes of earlier leaders only once this index is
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
  ) {
    this.#lockCount = lockCount
    this.#barriers = barriers
    this.#host = host
    this.#replica = replica
    this.#propose = propose
    this.#victims = new VictimSource(host, replica)
  }

  roleChanged(): void {
    const { isLeader, raft } = this.#replica
    if (!isLeader) {
      this.#termStart = Number.POSITIVE_INFINITY
      this.#neededBytes = 0
      this.#shrinkThrottle.end()
    } else if (this.#termStart === Number.POSITIVE_INFINITY) this.#termStart = raft.lastIndex
    this.maybeEvict()
  }

  /** Admits a section, counts it as in flight and returns its requester. Otherwise returns the reason for refusing it. */
  admit(
    { kind, bytes, count, changes, pins, keeps }: SectionHeader,
    requester: Requester,
  ): Requester | OverloadReason {
    const limit = this.#limit
    if (limit === 0) return requester
    // Entries that an earlier leader admitted may not be in the bytes of this state yet.
    if (!this.#hasAppliedEarlierTerms) return 'not_ready'
    const growth = bytes + count * COMMAND_GROWTH + changes * CHANGE_GROWTH
    const { bytes: held, pinnedBytes } = this.#state.stats
    const locks = kind === 'lock' ? 1 : 0
    const isReserved = locks > 0 && this.#fitsLockReserve(this.#pendingLocks + locks)
    const pinnedFraction =
      pins && !isReserved ? PINNED_FRACTION : keeps && pinnedBytes > 0 ? PINNED_GROWTH_FRACTION : Infinity
    if (pinnedBytes + this.#pendingPinned + growth > limit * pinnedFraction) return 'protected_entries'
    const ceiling = this.#shrinkThrottle.ceiling(limit, this.#state.stats)
    if (held + this.#pending + growth > ceiling) {
      // No room is made for a section that would not fit into an empty shard either.
      if (growth <= ceiling - limit * PINNED_FRACTION) this.#neededBytes = Math.max(this.#neededBytes, growth)
      this.maybeEvict()
      return 'eviction'
    }
    const pinned = pins || (keeps && pinnedBytes > 0) ? growth : 0
    this.#pending += growth
    this.#pendingPinned += pinned
    this.#pendingLocks += locks
    const ended = (): void => {
      this.#pending -= growth
      this.#pendingPinned -= pinned
      this.#pendingLocks -= locks
    }
    return {
      answers: (answers) => (ended(), requester.answers(answers)),
      refused: (code) => (ended(), requester.refused(code)),
      open: (code) => (ended(), requester.open(code)),
    }
  }

  /** Returns false if `admit` will refuse a lock with this many bytes of key and value until other pinned entries have gone. */
  hasRoomForLock(bytes: number): boolean {
    const limit = this.#limit
    if (limit === 0 || this.#fitsLockReserve(1)) return true
    return this.#state.stats.pinnedBytes + bytes + LOCK_GROWTH <= limit * PINNED_FRACTION
  }

  /** Evicts if that is necessary. Called when entries were applied, the role changed or a write was refused. */
  maybeEvict(): void {
    if (this.#limit === 0) return this.#shrinkThrottle.end()
    if (!this.#leads) return this.stop()
    if (this.#busy || this.#timer !== null) return
    const excess = this.#excess()
    if (excess === 0) return
    // An eviction uses memory until the next checkpoint, so it waits while memory is full. A full disk does not stop it.
    if (this.#host.memory.admission === 'overloaded') return this.#scheduleCheck(EVICT_IDLE_MS)
    this.#busy = true
    const averageBytes = this.#state.stats.bytes / Math.max(1, this.#state.stats.keys)
    const count = Math.min(
      removalBatchSize(this.#state.stats, fixed.evictEntries),
      Math.ceil(excess / averageBytes),
    )
    this.#victims.choose(excess, count, (victims) => this.#evict(victims && this.#skipTracked(victims)))
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  get #state(): ShardState {
    return this.#replica.state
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
    const { bytes, pinnedBytes } = this.#state.stats
    const ceiling = this.#shrinkThrottle.ceiling(limit, this.#state.stats)
    const refused = this.#neededBytes === 0 ? 0 : bytes + this.#pending + this.#neededBytes - ceiling
    if (refused <= 0) this.#neededBytes = 0
    const above = Math.max(bytes - limit, refused)
    if (above <= 0) return 0
    return Math.min(above + limit * SLACK, bytes - pinnedBytes)
  }

  /** Leaves out the victims that near caches have: their reads do not reach this node, so the most used entries would look unused. */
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
        answers: () => ended(this.#neededBytes === 0 ? this.#shrinkThrottle.pauseMs(this.#state.stats) : 0),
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
