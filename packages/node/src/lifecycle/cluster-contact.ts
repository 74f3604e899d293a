// Tells the Redis ports which leaders and peers their node reaches (docs/internals/redis-port.md, "Failure detection").
import { type ClusterMember, type DirId, type MapGroup, META_GROUP } from '@quorate/protocol'
import type { NodeDeps } from './node-deps.ts'

export const reachesLeader = (deps: NodeDeps): boolean =>
  (deps.map.map?.groups ?? []).some((group) => group.group !== META_GROUP && reachesLeaderOf(deps, group))

function reachesLeaderOf(deps: NodeDeps, { group, replicas }: MapGroup): boolean {
  const replica = deps.replicas.get(group)?.replica
  if (replica?.condition === 'live')
    return replica.raft.role === 'leader' ? replica.raft.servesReads : replica.raft.leader !== null
  // Only a replica knows its leader. A majority that this node hears from can elect one.
  return 2 * replicas.filter(({ node }) => deps.peerHealth.isActive(node)).length > replicas.length
}

export function membersOf(deps: NodeDeps): ClusterMember[] {
  const own: DirId = deps.storage.identity.dirId
  // A node that rejoined with an empty data directory is listed twice for a while. The newer entry comes later, so it wins.
  const byName = new Map((deps.map.map?.nodes ?? []).map((node) => [node.name, node]))
  return [...byName.values()].map(({ name, clientAddress, peerAddress, dirId }) => ({
    name,
    clientAddress,
    peerAddress,
    isOwn: dirId === own,
    isActive: dirId === own || deps.peerHealth.isActive(dirId),
  }))
}
