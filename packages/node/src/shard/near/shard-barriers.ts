// Near cache support for a shard's replica. Every replica tracks its recently applied versions, and the leader also has an invalidation
// barrier.
import type { ShardState } from '@quorate/state-machine'
import type { Replica } from '../../replication/group/replica.ts'
import { InvalidationBarrier, type BarrierDeps } from './invalidation-barrier.ts'
import type { NearClients } from './near-clients.ts'
import { RecentChanges } from './recent-changes.ts'

export class ShardBarriers {
  readonly #deps: BarrierDeps
  #barrier: InvalidationBarrier | null = null

  constructor(host: BarrierDeps['host'], replica: Replica<ShardState>, clients: NearClients) {
    this.#deps = { host, replica, clients, recent: new RecentChanges() }
  }

  /** The barrier for the current term, or null if the replica is not the leader. */
  get current(): InvalidationBarrier | null {
    this.roleChanged()
    return this.#barrier
  }

  roleChanged(): void {
    const { isLeader, raft } = this.#deps.replica
    if (!isLeader || this.#barrier?.term !== raft.currentTerm) this.stop()
    if (isLeader) this.#barrier ??= new InvalidationBarrier(this.#deps)
  }

  /** Called after each log entry is applied. */
  applied(): void {
    const { host, replica, recent } = this.#deps
    const { state } = replica
    if (state.isTracked) recent.applied(state.lastVersion, host.now())
    this.#barrier?.applied(state.removals)
  }

  stop(): void {
    const barrier = this.#barrier
    this.#barrier = null
    barrier?.end()
  }
}
