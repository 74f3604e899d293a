// Derives a node's liveness and readiness from its status.
import type { NodeStatus } from '@quorate/node'
import {
  certificateChecks,
  type HealthCheck,
  healthCheck,
  replicaCheck,
  type ShardMap,
} from '@quorate/protocol'

export interface NodeHealth {
  /** Passes if the process is running and the node has not halted. */
  readonly alive: HealthCheck
  /** The readiness checks. The node is ready if all of them pass. */
  readonly ready: readonly HealthCheck[]
}

/** Reproduces the `/readyz` checks under the same names, as far as the status from the client port has the necessary data. */
export function evaluateHealth(status: NodeStatus, map: Pick<ShardMap, 'groups'>): NodeHealth {
  const { state, lowOnSpace, shards, dirId } = status
  const placed = map.groups.filter(({ replicas }) => replicas.some(({ node }) => node === dirId))
  return {
    alive: healthCheck('alive', state !== 'halted', state),
    ready: [
      healthCheck('running', state === 'serving', state),
      healthCheck('storage', !lowOnSpace, lowOnSpace ? 'low on space: writes are refused' : 'has space'),
      ...certificateChecks(status.certificates ?? []),
      ...placed.map(({ group }) =>
        replicaCheck(
          group,
          shards.find((shard) => shard.group === group),
        ),
      ),
    ],
  }
}
