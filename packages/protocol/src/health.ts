// Judges from the status documents of nodes whether groups are served, and whether replicas do their part. Clients, commands, probes and
// tests all ask here, so that they cannot disagree (docs/operations/commands.md, "Looking at a cluster").
import { type GroupId, META_GROUP } from './identity.ts'

/** The fields that tell whether a replica serves its group, as its node's status document has them. */
export interface ReplicaStatus {
  readonly group: GroupId
  /** `live`, `stopped`, `condemned` or `removed`. */
  readonly state: string
  readonly role: string
  readonly term: number
  readonly servesReads: boolean
}

/** A node's name and its replicas, as its status document has them. */
export interface NodeReplicas<Replica extends ReplicaStatus = ReplicaStatus> {
  readonly id: string
  readonly shards: readonly Replica[]
}

/** A replica with the name of its node. */
export type PlacedReplica<Replica> = Replica & { readonly node: string }

export interface GroupHealth<Replica extends ReplicaStatus = ReplicaStatus> {
  readonly group: GroupId
  /** The replica that serves the group; null if none of the nodes has one. */
  readonly leader: PlacedReplica<Replica> | null
  /** All replicas that the nodes report, live or not. */
  readonly replicas: readonly PlacedReplica<Replica>[]
}

/** The part of a shard map that says which groups there must be. */
interface MapOfGroups {
  readonly groups: readonly { readonly group: GroupId }[]
}

/** One line of `quorate health` or of `/readyz`. */
export interface HealthCheck {
  /** For example `storage`, `meta group`, `shard 3`, `node n1`. */
  readonly name: string
  readonly ok: boolean
  /** Why the check failed, or what it found, in a few words. */
  readonly detail: string
}

export const healthCheck = (name: string, ok: boolean, detail: string): HealthCheck => ({ name, ok, detail })

/**
 * Judges every group that a node reports, in the order of their numbers. With a `map` it also judges the map's groups that no node
 * reports, as they are not formed yet or all their nodes are down.
 */
export function assessGroups<Replica extends ReplicaStatus>(
  nodes: readonly NodeReplicas<Replica>[],
  map: MapOfGroups = { groups: [] },
): GroupHealth<Replica>[] {
  const byGroup = new Map<GroupId, PlacedReplica<Replica>[]>(map.groups.map(({ group }) => [group, []]))
  for (const { id, shards } of nodes)
    for (const replica of shards) {
      const replicas = byGroup.get(replica.group) ?? []
      replicas.push({ ...replica, node: id })
      byGroup.set(replica.group, replicas)
    }
  return [...byGroup]
    .map(([group, replicas]) => ({ group, leader: servingLeader(replicas), replicas }))
    .toSorted((one, other) => one.group - other.group)
}

/** Returns the groups that nobody serves, of the map, of the nodes' reports, and the meta group: none if all is well. */
export function unservedGroups(nodes: readonly NodeReplicas[], map: MapOfGroups): GroupId[] {
  return assessGroups(nodes, { groups: [{ group: META_GROUP }, ...map.groups] })
    .filter(({ leader }) => leader === null)
    .map(({ group }) => group)
}

/** Returns true if each of `groups` is served. Other groups that the nodes report do not count. */
export function areServed(nodes: readonly NodeReplicas[], groups: readonly GroupId[]): boolean {
  const replicas = nodes.flatMap(({ shards }) => shards)
  return groups.every((group) => servingLeader(replicas.filter((one) => one.group === group)) !== null)
}

/** Returns the one of a group's replicas that serves it. Two may both believe that they lead: the one with the higher term is right. */
export function servingLeader<Replica extends ReplicaStatus>(replicas: readonly Replica[]): Replica | null {
  return replicas.filter(isServingLeader).toSorted((one, other) => other.term - one.term)[0] ?? null
}

/** Returns true if the replica leads and serves reads, as far as it knows itself. */
export function isServingLeader({ state, role, servesReads }: ReplicaStatus): boolean {
  return state === 'live' && role === 'leader' && servesReads
}

/** What a replica knows of itself and of its leader. */
export interface ReplicaReadiness extends Pick<ReplicaStatus, 'state' | 'role' | 'servesReads'> {
  /** Why the replica is not live. */
  readonly reason: string | null
  /** The leader's name or replica id; null if the replica hears none. */
  readonly leader: string | number | null
}

/** Checks whether a node's replica of `group` does its part. `replica` is undefined if the node has not brought it up. */
export function replicaCheck(group: GroupId, replica: ReplicaReadiness | undefined): HealthCheck {
  const name = group === META_GROUP ? 'meta group' : `shard ${group}`
  if (replica === undefined) return healthCheck(name, false, 'not up yet')
  const { state, reason, role, leader, servesReads } = replica
  if (state !== 'live') return healthCheck(name, false, reason === null ? state : `${state}: ${reason}`)
  if (role === 'leader')
    return healthCheck(name, servesReads, servesReads ? 'leads' : 'elected, not serving yet')
  return healthCheck(name, leader !== null, leader === null ? 'no contact with a leader' : role)
}
