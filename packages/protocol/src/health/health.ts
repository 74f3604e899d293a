// Determines from the nodes' status documents whether groups are served and replicas are healthy. Clients, CLI commands, probes and tests
// all use this module, so they agree on which groups are served (docs/reference/commands.md, "Looking at a cluster").
import { type GroupId, META_GROUP } from '../identity.ts'
import { type ReplicaState, replicaState } from './replica-state.ts'

/** The fields of a node's status document that determine whether a replica serves its group. */
export interface ReplicaStatus {
  readonly group: GroupId
  /** `live`, `stopped`, `condemned` (the public spelling of quarantined) or `removed`. */
  readonly state: string
  readonly role: string
  readonly term: number
  readonly servesReads: boolean
  readonly declining?: boolean
  readonly voters?: readonly string[]
  readonly firstIndex?: number
  readonly lastIndex?: number
}

/** A node's name and replicas, as reported in its status document. */
export interface NodeReplicas<Replica extends ReplicaStatus = ReplicaStatus> {
  readonly id: string
  readonly shards: readonly Replica[]
}

/** A replica with the name of its node. */
export type PlacedReplica<Replica> = Replica & { readonly node: string }

export interface GroupHealth<Replica extends ReplicaStatus = ReplicaStatus> {
  readonly group: GroupId
  /** The leader that serves the group; null if no node reports a serving leader. */
  readonly leader: PlacedReplica<Replica> | null
  /** All replicas that the nodes report, live or not. */
  readonly replicas: readonly PlacedReplica<Replica>[]
}

/** The subset of a shard map that lists the expected groups. */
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
 * Assesses every group that any node reports, in order of group id. If `map` is given, the result also includes the map's groups that no
 * node reports, because they have not formed yet or all their nodes are down.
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

/**
 * Returns the state of a replica whose node has answered. It is behind if it needs a snapshot, because the leader's log no longer has its
 * next entry. A lag in entries would not tell, because the nodes answer at different times.
 */
export function reportedState(replica: ReplicaStatus, leader: ReplicaStatus | null): ReplicaState {
  const { state, declining = false, lastIndex = Infinity } = replica
  const isCaughtUp = lastIndex + 1 >= (leader?.firstIndex ?? 0)
  return replicaState({ isLive: state === 'live', isDeclining: declining, isCaughtUp })
}

/** Returns the nodes whose voters run, but cannot help to commit for one of these reasons. Only a leader knows who the voters are. */
export const laggingVoters = (
  { leader, replicas }: GroupHealth,
  states: readonly ReplicaState[] = ['behind', 'declining'],
): string[] =>
  replicas
    .filter(
      (one) => leader?.voters?.includes(one.node) === true && states.includes(reportedState(one, leader)),
    )
    .map(({ node }) => node)

/** Returns the groups that have no serving leader. It checks the meta group, the groups in `map` and the groups that the nodes report. */
export function unservedGroups(nodes: readonly NodeReplicas[], map: MapOfGroups): GroupId[] {
  return assessGroups(nodes, { groups: [{ group: META_GROUP }, ...map.groups] })
    .filter(({ leader }) => leader === null)
    .map(({ group }) => group)
}

/** Returns true if each of `groups` has a serving leader. Other groups that the nodes report are ignored. */
export function areServed(nodes: readonly NodeReplicas[], groups: readonly GroupId[]): boolean {
  const replicas = nodes.flatMap(({ shards }) => shards)
  return groups.every((group) => servingLeader(replicas.filter((one) => one.group === group)) !== null)
}

/** Returns the replica that serves the group. If two replicas both claim to be the leader, the higher term wins. */
export function servingLeader<Replica extends ReplicaStatus>(replicas: readonly Replica[]): Replica | null {
  return replicas.filter(isServingLeader).toSorted((one, other) => other.term - one.term)[0] ?? null
}

/** Returns true if the replica reports that it is the leader and serves reads. */
export function isServingLeader({ state, role, servesReads }: ReplicaStatus): boolean {
  return state === 'live' && role === 'leader' && servesReads
}

/** A replica's view of its own state and of its leader. */
export interface ReplicaReadiness extends Pick<
  ReplicaStatus,
  'state' | 'role' | 'servesReads' | 'declining'
> {
  /** Why the replica is not live. */
  readonly reason: string | null
  /** The leader's name or replica id; null if the replica has no contact with a leader. */
  readonly leader: string | number | null
}

/** Checks whether a node's replica of `group` is healthy. `replica` is undefined if the node has not started it. */
export function replicaCheck(group: GroupId, replica: ReplicaReadiness | undefined): HealthCheck {
  const name = group === META_GROUP ? 'meta group' : `shard ${group}`
  if (replica === undefined) return healthCheck(name, false, 'not up yet')
  const { state, reason, role, leader, servesReads, declining = false } = replica
  if (state !== 'live') return healthCheck(name, false, reason === null ? state : `${state}: ${reason}`)
  if (role === 'leader')
    return healthCheck(name, servesReads, servesReads ? 'leads' : 'elected, not serving yet')
  const own = replicaState({ isInContact: leader !== null, isDeclining: declining })
  if (own === 'current') return healthCheck(name, true, role)
  return healthCheck(name, false, own === 'silent' ? 'no contact with a leader' : 'has no space for entries')
}

/** The fields of a node's status document that show whether a certificate has expired. */
interface CertificateDays {
  readonly between: string
  readonly daysLeft: number
  readonly authorityDaysLeft?: number
}

/** Returns true if the certificate or its authority has expired. Days are rounded down, so 0 is the last valid day. */
export const isCertificateExpired = ({
  daysLeft,
  authorityDaysLeft = Infinity,
}: Omit<CertificateDays, 'between'>): boolean => Math.min(daysLeft, authorityDaysLeft) < 0

/** Returns the check `certificate`, which is shown only while it fails. */
export function certificateChecks(certificates: readonly CertificateDays[]): HealthCheck[] {
  const refusing = certificates.filter(isCertificateExpired).map(({ between }) => between)
  if (refusing.length === 0) return []
  return [healthCheck('certificate', false, `expired: ${refusing.join(' and ')} cannot open new connections`)]
}
