// What a replica of a shard does for near caches in all its roles: it notes what it has applied lately, and has a gate while it leads.
import type { ShardState } from '@quorate/state-machine'
import type { Replica } from '../group/replica.ts'
import { Gate, type GateParts } from './gate.ts'
import type { NearClients } from './near-clients.ts'
import { RecentChanges } from './recent-changes.ts'

export class Gates {
  readonly #deps: GateParts
  #gate: Gate | null = null

  constructor(host: GateParts['host'], replica: Replica<ShardState>, clients: NearClients) {
    this.#deps = { host, replica, clients, recent: new RecentChanges() }
  }

  /** The gate of the term in which the replica leads; null if it does not lead. */
  get current(): Gate | null {
    this.roleChanged()
    return this.#gate
  }

  roleChanged(): void {
    const { isLeader, raft } = this.#deps.replica
    if (!isLeader || this.#gate?.term !== raft.currentTerm) this.stop()
    if (isLeader) this.#gate ??= new Gate(this.#deps)
  }

  /** Called after each log entry. */
  applied(): void {
    const { host, replica, recent } = this.#deps
    const { state } = replica
    if (state.isTracked) recent.applied(state.lastVersion, host.now())
    this.#gate?.applied(state.removals)
  }

  stop(): void {
    const gate = this.#gate
    this.#gate = null
    gate?.end()
  }
}
