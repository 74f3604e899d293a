// Gives ticks to the replicas that have something to wait for. A quiet replica gets none and costs nothing (decision 12).
import type { GroupId } from '@quorate/protocol'
import type { QuiescibleReplica } from './quiescible-replica.ts'

/** The part of a replica that ticks use. */
export interface Tickable extends Pick<QuiescibleReplica, 'group' | 'raft' | 'condition' | 'installing'> {
  step(input: { readonly type: 'tick' }): void
}

export interface ReplicaTicksDeps<Replica extends Tickable> {
  /** Monotonic ms. */
  readonly now: () => number
  /** True if this node still hosts the replica. */
  readonly hosts: (replica: Replica) => boolean
  /** True while the heartbeats between nodes watch whether the replica's leader, or its quorum, falls silent. */
  readonly isQuiesced: (replica: Replica) => boolean
  /** Returns when `peer` last confirmed the group to the leader here, in monotonic ms; -Infinity if it does not. */
  readonly confirmedAt: (group: GroupId, peer: number) => number
  /** Called at each tick for each replica attended; `skip` keeps the tick from its core. */
  readonly checkReplica: (replica: Replica) => 'tick' | 'skip'
}

/** A replica is attended from each of its steps on, until a tick finds that it waits for nothing. */
export class ReplicaTicks<Replica extends Tickable> {
  readonly #deps: ReplicaTicksDeps<Replica>
  readonly #ticking = new Set<Replica>()

  constructor(deps: ReplicaTicksDeps<Replica>) {
    this.#deps = deps
  }

  get size(): number {
    return this.#ticking.size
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
    if (at <= now) return replica.step({ type: 'tick' })
    // A leader with uncommitted entries stays attended, as their progress is watched (commit-watchdog.ts).
    const settled = raft.role !== 'leader' || raft.commitIndex === raft.lastIndex
    if (at === Infinity && settled) this.#ticking.delete(replica)
  }
}
