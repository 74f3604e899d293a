// Derives the cluster's health from the status reports of its nodes.
import { assessGroups, laggingVoters, META_GROUP, reportedState, type ReplicaStatus } from '@quorate/protocol'
import type { Health, NodeReport, ShardHealth } from '../api/cluster.ts'
import type { Topology } from '../route/topology.ts'

export function healthOf(reports: readonly NodeReport[], topology: Topology): Health {
  // A node with a new data directory also answers at the address of its former one, which comes earlier in the map.
  const answers = new Map(reports.map((report) => [report.status?.['dirId'] ?? report, report]))
  const judged = assessGroups(
    [...answers.values()].map((report) => ({ id: report.name, shards: replicasIn(report) })),
  )
  const byGroup = new Map(judged.map((health) => [health.group, health]))
  const shards = (topology.map?.groups ?? []).map(({ group, replicas: members }): ShardHealth => {
    const { leader = null, replicas = [] } = byGroup.get(group) ?? {}
    const live = replicas.filter((replica) => reportedState(replica, leader) !== 'silent').length
    return { shard: group, leader: leader?.node ?? null, replicas: members.length, live }
  })
  const nodes = reports.map(({ name, clientAddress, error }) => ({
    name,
    clientAddress,
    error: error?.code ?? null,
  }))
  const isLagging = judged.some((group) => laggingVoters(group).length > 0)
  return { status: statusOf(nodes, shards, isLagging), nodes, shards }
}

function statusOf(
  nodes: Health['nodes'],
  shards: readonly ShardHealth[],
  isLagging: boolean,
): Health['status'] {
  const served = shards.filter(({ shard, leader }) => shard === META_GROUP || leader !== null)
  if (shards.length === 0 || served.length < shards.length) return 'unavailable'
  const isFullyReplicated = shards.every(({ leader, live, replicas }) => leader !== null && live >= replicas)
  return isFullyReplicated && !isLagging && nodes.every(({ error }) => error === null) ? 'ok' : 'degraded'
}

/** Returns the replicas in a node's status document. The document comes from another process, so malformed items are skipped. */
function replicasIn({ status }: NodeReport): ReplicaStatus[] {
  const shards: unknown = status?.['shards']
  if (!Array.isArray(shards)) return []
  return shards.flatMap((shard: unknown): ReplicaStatus[] => {
    if (typeof shard !== 'object' || shard === null) return []
    const { group, role, servesReads, state, term, declining, voters, firstIndex, lastIndex } =
      shard as Record<string, unknown>
    if (typeof group !== 'number' || typeof term !== 'number') return []
    return [
      {
        group,
        term,
        state: textOf(state),
        role: textOf(role),
        servesReads: servesReads === true,
        declining: declining === true,
        voters: Array.isArray(voters) ? voters.map(textOf) : [],
        ...(typeof firstIndex === 'number' && typeof lastIndex === 'number' && { firstIndex, lastIndex }),
      },
    ]
  })
}

const textOf = (field: unknown): string => (typeof field === 'string' ? field : '')
