// Logs, once per shard and term, that another node leads the shard. A local replica logs its own leadership.
import type { GroupId } from '@quorate/protocol'
import type { NodeEvent } from '../event.ts'
import type { Replica } from '../replication/group/replica.ts'
import type { MapHolder } from '../control/members/map-holder.ts'

type LedReplica = Pick<Replica, 'group' | 'isLeader'> & {
  readonly raft: Pick<Replica['raft'], 'leader' | 'currentTerm'>
}

export class LeaderChangeLogger {
  readonly #map: Pick<MapHolder, 'node' | 'nodeOf'>
  readonly #event: (event: NodeEvent) => void
  readonly #loggedTerms = new Map<GroupId, number>()

  constructor(map: Pick<MapHolder, 'node' | 'nodeOf'>, event: (event: NodeEvent) => void) {
    this.#map = map
    this.#event = event
  }

  /** Called whenever the role, term or leader of a local replica may have changed. */
  changed({ group, isLeader, raft: { leader, currentTerm: term } }: LedReplica): void {
    if (leader === null || isLeader || this.#loggedTerms.get(group) === term) return
    const node = this.#map.nodeOf(group, leader)
    // A new replica may receive a message from its leader before the map lists that leader.
    if (node === null) return
    this.#loggedTerms.set(group, term)
    this.#event({ code: 'led_elsewhere', group, term, leader: this.#map.node(node)?.name ?? node })
  }
}
