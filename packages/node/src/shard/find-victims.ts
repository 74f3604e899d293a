// Drives a search for eviction victims, which reads the store if the shard does not fit into memory.
import type { Victim } from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import type { ShardState, VictimRequest } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'

/**
 * Calls `then` once, possibly synchronously, unless the replica fails. An empty list means that the search is unfinished, and null means
 * that nothing can be evicted at present.
 */
export function findVictims(
  { store }: Pick<ReplicaHost, 'store'>,
  replica: Replica<ShardState>,
  request: VictimRequest,
  then: (victims: readonly Victim[] | null) => void,
): void {
  const { group, generation, state } = replica
  const advance = (step: ReturnType<ShardState['eviction']['begin']>): void => {
    if (step.type === 'victims') return then(step.victims)
    store
      .walk(group, generation, step.walk)
      .then((walked) => {
        // If the replica stopped or a snapshot replaced the state during the read, the rows are outdated.
        if (replica.condition !== 'live' || replica.state !== state) return then([])
        advance(step.complete(walked))
      })
      .catch((error: unknown) => replica.failed(asError(error)))
  }
  advance(state.eviction.begin(request))
}
