/**
 * Removes expired entries, even if they are never read (docs/internals/time.md). The leader keeps one timer, for the earliest deadline. A
 * shard without deadlines has no timer, and each check costs one comparison.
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
  readonly #propose: () => void
  #timer: Timer | null = null
  /** The deadline that the timer waits for. */
  #armedFor = 0
  /** True while a sweep, or a store scan for the next deadline, is in progress. */
  #busy = false

  constructor(host: ReplicaHost, replica: Replica<ShardState>, propose: () => void) {
    this.#host = host
    this.#replica = replica
    this.#propose = propose
  }

  /** Sets the timer for the earliest deadline. Called when entries were applied or the role changed. */
  schedule(pauseMs: number = SWEEP_PAUSE_MS): void {
    if (!this.#leads) return this.stop()
    if (this.#busy) return
    const { earliestDeadline } = this.#state
    if (earliestDeadline === null) return this.stop()
    if (earliestDeadline === 'unknown') return this.#scanNextDeadline()
    if (this.#timer !== null && this.#armedFor <= earliestDeadline) return
    this.stop()
    this.#armedFor = earliestDeadline
    const delayMs = earliestDeadline - this.#replica.leaderTime()
    const timerMs = Math.max(pauseMs, Math.min(delayMs, SWEEP_POLL_MS))
    this.#timer = this.#host.timers.after(timerMs, () => {
      this.#timer = null
      this.#due()
    })
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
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

  #due(): void {
    if (!this.#leads || this.#busy) return
    const { earliestDeadline } = this.#state
    const isDue = typeof earliestDeadline === 'number' && earliestDeadline <= this.#replica.leaderTime()
    if (!isDue) return this.schedule()
    // Like any change, a removal uses memory until the next checkpoint, so wait if memory is full. A full disk does not stop sweeping.
    if (this.#host.memory.admission === 'overloaded') return this.schedule(SWEEP_RETRY_MS)
    this.#sweep()
  }

  #sweep(): void {
    this.#busy = true
    const ended = (pauseMs: number): void => {
      this.#busy = false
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
    this.#host.turn.at('propose', this.#propose)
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
