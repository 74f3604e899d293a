// Ticks only the replicas that are waiting for something. A quiesced replica gets no ticks and costs nothing (decision 12).
//
// A quiesced replica has no timer: the node watches each peer for silence, and starts the replicas' timers after the shortest election
// timeout or the CheckQuorum time.
import type { GroupId } from '@quorate/protocol'
import type { Raft } from '@quorate/raft'
import type { NodeContext } from '../../base/context.ts'
import type { QuiescibleReplica } from './quiescible-replica.ts'

/** The part of a replica that ticks use. */
export interface Tickable extends Pick<
  QuiescibleReplica,
  'group' | 'raft' | 'condition' | 'installing' | 'catchUp'
> {
  step(input: { readonly type: 'tick' }): void
}

export interface ReplicaTicksDeps<Replica extends Tickable> extends Pick<NodeContext, 'starvation'> {
  /** Monotonic time in ms. */
  readonly now: () => number
  /** True if this node still hosts the replica. */
  readonly hosts: (replica: Replica) => boolean
  /** True if the replica needs no timer of its own, because node-level heartbeats would detect the loss of its leader or quorum. */
  readonly isQuiesced: (replica: Replica) => boolean
  /**
   * Returns the monotonic time in ms at which `peer` last confirmed the group's local leader, or -Infinity if it is not confirming that
   * leader.
   */
  readonly confirmedAt: (group: GroupId, peer: number) => number
  /** Called on each tick for every ticking replica. Returning `skip` withholds the tick from the replica's Raft core. */
  readonly checkReplica: (replica: Replica) => 'tick' | 'skip'
}

/** A replica starts ticking whenever it is stepped, and stops once a tick finds that it has nothing to wait for. */
export class ReplicaTicks<Replica extends Tickable> {
  readonly #deps: ReplicaTicksDeps<Replica>
  readonly #ticking = new Set<Replica>()

  constructor(deps: ReplicaTicksDeps<Replica>) {
    this.#deps = deps
  }

  startTicking(replica: Replica): void {
    this.#ticking.add(replica)
  }

  tick(): void {
    const now = this.#deps.now()
    for (const replica of this.#ticking) {
      if (!this.#deps.hosts(replica) || replica.condition !== 'live') this.#ticking.delete(replica)
      else if (this.#deps.checkReplica(replica) === 'tick' && !replica.installing) this.#tick(replica, now)
    }
  }

  #tick(replica: Replica, now: number): void {
    const { raft, group } = replica
    const tickAt = raft.nextTickAt((peer) => this.#deps.confirmedAt(group, peer))
    const at = Math.min(tickAt, this.#deps.isQuiesced(replica) ? Infinity : raft.silentAt)
    if (at <= now) return this.#isInGrace(replica, now) ? undefined : replica.step({ type: 'tick' })
    // A leader with uncommitted entries keeps ticking, so that commit-watchdog.ts can monitor their progress.
    const settled = raft.role !== 'leader' || raft.commitIndex === raft.lastIndex
    if (at === Infinity && settled) this.#ticking.delete(replica)
  }

  /**
   * Returns true if the replica's timeout has passed, but not the grace of a starved cluster. The core then gets no tick, which is always
   * safe: it gives up later, and its leases and promises stay as they are.
   */
  #isInGrace(replica: Replica, now: number): boolean {
    const { graceMs } = this.#deps.starvation
    if (graceMs === 0) return false
    replica.catchUp()
    const timeoutAt = givesUpAt(replica.raft)
    return timeoutAt <= now && now < timeoutAt + graceMs
  }
}

/**
 * Returns when the replica gives up on its quorum, its leader or a running election. Returns Infinity if it has lost its leader and no
 * election has begun, as after the leader's process has died: the replica then has nobody to wait for.
 */
function givesUpAt(raft: Raft): number {
  if (raft.leader !== null) return raft.silentAt
  const isElecting = raft.termAt(raft.lastIndex) !== raft.currentTerm
  return isElecting ? raft.nextTickAt() : Infinity
}
