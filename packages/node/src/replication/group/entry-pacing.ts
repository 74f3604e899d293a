// Decides when a leader turns its queued sections into the next log entry (docs/internals/node.md, "Pacing"). Each entry has a fixed cost
// on every replica, so sections are batched while earlier entries are in flight.
import type { Raft } from '@quorate/raft'
import { Pacer } from '@quorate/runtime'
import type { ApplyLoop } from './apply-loop.ts'
import type { ReplicaHost } from './host.ts'
import type { Proposals } from './proposals.ts'

/**
 * Once this many bytes are queued, they are proposed without waiting. Otherwise one round trip per entry would limit the throughput of
 * large values on a busy thread.
 */
const PIPELINED_BYTES = 65_536

type PacingHost = Pick<ReplicaHost, 'turn' | 'timers' | 'idleMs' | 'groupCommit'>

interface PacedReplica {
  readonly raft: Pick<Raft, 'lastIndex' | 'commitIndex'>
  readonly proposals: Pick<Proposals, 'queuedBytes' | 'hasUnbatchable'>
  readonly apply: Pick<ApplyLoop, 'isHeldUpByStore'>
  readonly proposeQueued: () => void
}

export class EntryPacing {
  readonly #host: PacingHost
  readonly #replica: PacedReplica
  readonly #pacer: Pacer
  /** Invariant: true exactly while the node's group commit counts this group. */
  #isInFlight = false

  constructor(host: PacingHost, replica: PacedReplica) {
    this.#host = host
    this.#replica = replica
    this.#pacer = new Pacer(host, () => this.#retry())
  }

  /** Returns true if the next entry should be proposed now. The replica also asks again whenever an entry commits. */
  isDue(): boolean {
    const { raft, proposals, apply } = this.#replica
    // Clients are blocked on a slot move, so its sections never wait.
    if (proposals.queuedBytes >= PIPELINED_BYTES || proposals.hasUnbatchable) return true
    const inFlight = raft.lastIndex - raft.commitIndex
    // The thread is idle while apply reads rows, but it reads them for one entry at a time, so more entries would only queue up.
    if (inFlight > 0 && apply.isHeldUpByStore) return false
    if (!this.#pacer.allows(inFlight)) return false
    if (!this.#host.groupCommit.delays(this.#isInFlight)) return true
    this.#retry()
    return false
  }

  /** Called just before the leader proposes an entry. */
  proposing(): void {
    const { lastIndex, commitIndex } = this.#replica.raft
    this.#pacer.sent(lastIndex - commitIndex)
    this.#setInFlight(true)
  }

  /** Called when all entries are committed, or the replica no longer leads. */
  drained(): void {
    this.#pacer.drained()
    this.#setInFlight(false)
  }

  #setInFlight(isInFlight: boolean): void {
    if (isInFlight === this.#isInFlight) return
    this.#isInFlight = isInFlight
    this.#host.groupCommit.inFlightChanged(isInFlight)
  }

  #retry(): void {
    this.#host.turn.at('propose', this.#replica.proposeQueued)
  }
}
