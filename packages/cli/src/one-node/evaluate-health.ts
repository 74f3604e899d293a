// Judges from a node's status whether it lives and is ready.
import type { NodeStatus } from '@quorate/node'
import { type HealthCheck, healthCheck, replicaCheck, type ShardMap } from '@quorate/protocol'

export interface NodeHealth {
  /** The process lives and its node has not halted. */
  readonly alive: HealthCheck
  /** What the node needs to do its part. It is ready if all of them are ok. */
  readonly ready: readonly HealthCheck[]
}

/** Makes the checks of `/readyz`, by the same names, from the status that a node gives its clients, as far as that has them. */
export function evaluateHealth(status: NodeStatus, map: Pick<ShardMap, 'groups'>): NodeHealth {
  const { state, lowOnSpace, shards, dirId } = status
  const placed = map.groups.filter(({ replicas }) => replicas.some(({ node }) => node === dirId))
  return {
    alive: healthCheck('alive', state !== 'halted', state),
    ready: [
      healthCheck('running', state === 'serving', state),
      healthCheck('storage', !lowOnSpace, lowOnSpace ? 'low on space: writes are refused' : 'has space'),
      ...placed.map(({ group }) =>
        replicaCheck(
          group,
          shards.find((shard) => shard.group === group),
        ),
      ),
    ],
  }
}
