/**
 * Removes expired entries, even if they are never read (docs/internals/time.md). The leader keeps one timer, for the earliest deadline. A
 * shard without deadlines has no timer, and each check costs one comparison.
 *
 * A sweep in a log entry of its own costs a sync on every replica, so on a busy node it waits for the next entry of any shard. A read of
 * an expired key needs a tick meanwhile. Locks have their own timers, and the waiters of `getOrSet` read the placeholder, so neither
 * depends on sweeps. A count of keys ends the wait with `flush`. So does eviction, because expired entries should go before live ones.
 */
import { encodeSection } from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import type { ShardState, ShardStats } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'

/** Maximum number of expired entries per sweep. With small entries, applying a sweep takes about a millisecond. */
const SWEEP_ENTRIES = 256
/**
 * Maximum bytes removed by one sweep or eviction (4 MiB), estimated from the shard's average entry size. Each replica may have to read all
 * of it from disk, which takes on the order of ten milliseconds.
 */
const REMOVED_BYTES = 4_194_304
/** Minimum pause between two sweeps of a shard. Together with `SWEEP_ENTRIES`, this allows about 40,000 entries per second. */
const SWEEP_PAUSE_MS = 5
/** A sweep waits at most this long after its deadline. A node that has proposed nothing for so long is idle, and does not wait at all. */
const SWEEP_WAIT_MS = 100
/** Sweeps that may wait are this far apart, so that each removes many entries. The rest of `SWEEP_WAIT_MS` is left to share a sync. */
const SWEEP_INTERVAL_MS = SWEEP_WAIT_MS / 2
/** Pause after a sweep that was refused. */
const SWEEP_RETRY_MS = 100
/**
 * While waiting for a deadline, the leader checks the log clock at least this often, because the majority's clocks can make it jump
 * forward.
 */
const SWEEP_POLL_MS = 10_000

export class ExpirySweeper {
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  readonly #needsSpace: () => boolean
  #timer: Timer | null = null
  /** The deadline that the timer waits for. */
  #armedFor = 0
  /** True while a sweep, or a store scan for the next deadline, is in progress. */
  #busy = false
  /** True while a sweep is due and waits. Invariant: `#timer` is then set, and ends the wait. */
  #isWaiting = false
  /** The log clock of the last sweep. An entry with a deadline up to this time did not fit into that sweep. */
  #sweptAt = Number.NEGATIVE_INFINITY
  /** The callers that wait for the sweep in progress. Null unless a sweep that has waited is in progress. */
  #afterSweep: (() => void)[] | null = null

  /** No sweep waits while `needsSpace` returns true, because an expired entry could make a write fail for good at its quota. */
  constructor(host: ReplicaHost, replica: Replica<ShardState>, needsSpace: () => boolean) {
    this.#host = host
    this.#replica = replica
    this.#needsSpace = needsSpace
  }

  /** Sets the timer for the earliest deadline. Called when entries were applied or the role changed. */
  schedule(pauseMs: number = SWEEP_PAUSE_MS): void {
    if (!this.#leads) return this.stop()
    if (this.#busy) return
    const { earliestDeadline } = this.#state
    if (earliestDeadline === null) return this.stop()
    if (earliestDeadline === 'unknown') return this.#scanNextDeadline()
    if (this.#isWaiting && !this.#mayWait(earliestDeadline)) return this.#endWait()
    if (this.#timer !== null && this.#armedFor <= earliestDeadline) return
    this.stop()
    this.#armedFor = earliestDeadline
    const delayMs = earliestDeadline - this.#replica.leaderTime()
    const timerMs = Math.max(pauseMs, Math.min(delayMs, SWEEP_POLL_MS))
    this.#timer = this.#host.timers.after(timerMs, this.#sweepOrWait)
  }

  /** Proposes a waiting sweep at once. Returns true if such a sweep is in progress, and then calls `ended` after it, even if it fails. */
  flush(ended?: () => void): boolean {
    if (this.#isWaiting) this.#endWait()
    if (ended !== undefined) this.#afterSweep?.push(ended)
    return this.#afterSweep !== null
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
    if (this.#isWaiting) this.#host.groupCommit.beforeNextEntry.delete(this.#endWait)
    this.#isWaiting = false
  }

  get #state(): ShardState {
    return this.#replica.state
  }

  /**
   * True if this node leads and has committed an entry of its term. Until then, the earliest deadline may belong to an entry that was
   * deleted long ago.
   */
  get #leads(): boolean {
    return this.#replica.isLeader && this.#replica.raft.servesReads
  }

  /** A backlog never waits. Neither does a shard with near caches, whose stale reads learn of an expiry from the sweep. */
  #mayWait(deadline: number): boolean {
    return deadline > this.#sweptAt && !this.#state.isTracked && !this.#needsSpace()
  }

  readonly #sweepOrWait = (): void => this.#due(true)
  readonly #endWait = (): void => this.#due(false)

  #due(canWait: boolean): void {
    const hasWaited = this.#isWaiting
    this.stop()
    if (!this.#leads || this.#busy) return
    const { earliestDeadline } = this.#state
    const now = this.#replica.leaderTime()
    const isDue = typeof earliestDeadline === 'number' && earliestDeadline <= now
    if (!isDue) return this.schedule()
    // Like any change, a removal uses memory until the next checkpoint, so wait if memory is full. A full disk does not stop sweeping.
    if (this.#host.memory.admission === 'overloaded') return this.schedule(SWEEP_RETRY_MS)
    this.#isWaiting = canWait && this.#mayWait(earliestDeadline) && this.#wait(earliestDeadline, now)
    if (this.#isWaiting) return
    if (hasWaited) this.#afterSweep = []
    this.#sweep()
  }

  /** Waits for the end of the interval, or else for the node's next log entry. Returns false if no time is left for that. */
  #wait(deadline: number, now: number): boolean {
    const { timers, groupCommit } = this.#host
    const intervalMs = this.#sweptAt + SWEEP_INTERVAL_MS - now
    // The callers of `flush` wait for one sweep, so the wait must not collect more than that sweep removes.
    const backlogMs = this.#state.deadlineAfter(removalBatchSize(this.#state.stats, SWEEP_ENTRIES)) - now
    const waitMs = Math.min(backlogMs, SWEEP_WAIT_MS - Math.max(now - deadline, groupCommit.msSinceLastEntry))
    if (waitMs <= 0) return false
    if (intervalMs > 0) this.#timer = timers.after(Math.min(intervalMs, waitMs), this.#sweepOrWait)
    else {
      this.#timer = timers.after(waitMs, this.#endWait)
      groupCommit.beforeNextEntry.add(this.#endWait)
    }
    return true
  }

  #sweep(): void {
    this.#busy = true
    const ended = (pauseMs: number): void => {
      this.#busy = false
      this.#sweptAt = this.#state.clock
      // The replica is in the middle of applying an entry or of changing its role.
      for (const caller of this.#afterSweep ?? []) this.#host.turn.at('admit', caller)
      this.#afterSweep = null
      this.schedule(pauseMs)
    }
    const { group, proposals } = this.#replica
    const limit = removalBatchSize(this.#state.stats, SWEEP_ENTRIES)
    proposals.enqueue({
      bytes: encodeSection({ kind: 'sweep', group, limit }),
      requester: {
        answers: () => ended(SWEEP_PAUSE_MS),
        refused: () => ended(SWEEP_RETRY_MS),
        open: () => ended(SWEEP_RETRY_MS),
      },
    })
    // Another shard may be proposing right now. Its phase would run again only in the next turn, and so after the sync.
    this.#host.turn.at('read', this.#replica.proposeQueued)
  }

  #scanNextDeadline(): void {
    const replica = this.#replica
    const { state } = replica
    const scan = this.#state.lookAhead()
    if (scan === null) return
    this.#busy = true
    this.#host.store.scan(replica.group, replica.generation, scan).then(
      (rows) => {
        this.#busy = false
        // If the replica stopped or a snapshot replaced the state during the scan, the rows are outdated.
        if (replica.condition !== 'live' || replica.state !== state) return
        try {
          scan.complete(rows)
        } catch (error) {
          return replica.failed(asError(error))
        }
        this.schedule()
      },
      (error: unknown) => {
        this.#busy = false
        replica.failed(asError(error))
      },
    )
  }
}

/** Returns how many entries one sweep or eviction may remove: at most `entriesMax`, fewer if entries are large, but at least one. */
export function removalBatchSize(
  { keys, bytes }: Pick<ShardStats, 'keys' | 'bytes'>,
  entriesMax: number,
): number {
  const averageBytes = Math.max(1, bytes / Math.max(1, keys))
  return Math.max(1, Math.min(entriesMax, Math.floor(REMOVED_BYTES / averageBytes)))
}
