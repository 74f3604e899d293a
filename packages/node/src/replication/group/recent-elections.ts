// Counts the elections that this node's replicas have won because a leader was lost. Transfers do not count.
import { RecentEventCounter } from '../../base/recent-events.ts'
import type { Replica } from './replica.ts'
import type { ShardStatus } from '../../status.ts'

export class RecentElections {
  /** Holds a replica from its first leader on, because the first election after a start replaces nobody. */
  readonly #byReplica = new WeakMap<Replica, { won: number; readonly events: RecentEventCounter }>()

  /** Called whenever the role, term or leader of a local replica may have changed. */
  changed(replica: Replica, now: number): void {
    if (replica.raft.leader === null) return
    const won = replica.termsWon.elections
    const known = this.#byReplica.get(replica) ?? { won, events: new RecentEventCounter() }
    if (won > known.won) known.events.record(now)
    known.won = won
    this.#byReplica.set(replica, known)
  }

  statusOf(replica: Replica, now: number): Pick<ShardStatus, 'electionsWon'> {
    const electionsWon = this.#byReplica.get(replica)?.events.count(now) ?? null
    return electionsWon === null ? {} : { electionsWon }
  }
}
