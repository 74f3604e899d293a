// The cluster as this client knows it, for people and tools.
import { type GroupId, META_GROUP } from '@quorate/protocol'
import type { TopologyView } from '../api/cluster.ts'
import type { Topology } from '../route/topology.ts'

/** Returns a snapshot of the known topology. It omits the meta group, which holds no keys. */
export function topologyView(topology: Topology): TopologyView {
  const { map } = topology
  if (map === null) return { clusterId: '', epoch: 0, nodes: [], shards: [] }
  const slots = new Map<GroupId, number>()
  for (const group of map.slots) slots.set(group, (slots.get(group) ?? 0) + 1)
  return {
    clusterId: map.clusterId,
    epoch: map.epoch,
    nodes: map.nodes.map(({ name, clientAddress }) => ({ name, clientAddress })),
    shards: map.groups
      .filter(({ group }) => group !== META_GROUP)
      .map(({ group }) => ({
        shard: group,
        leader: topology.leaderOf(group),
        replicas: [...topology.replicasOf(group)],
        slots: slots.get(group) ?? 0,
      })),
  }
}
