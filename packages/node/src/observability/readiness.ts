// Checks whether a node is ready to serve. A rolling restart must wait for this before it proceeds.
//
// A replica that is still being copied passes its check, and so does a replica for the first 1.2 s of a transfer of leadership.
import type { MissingCopy } from '@quorate/cluster'
import {
  certificateChecks,
  type DirId,
  healthCheck,
  LEVEL_MIN,
  type MapGroup,
  META_GROUP,
  replicaCheck,
  type ReplicaReadiness,
  type ShardMap,
  STANDALONE_COMMAND,
} from '@quorate/protocol'
import type { NodeDeps } from '../lifecycle/node-deps.ts'
import type { Replica } from '../replication/group/replica.ts'
import { UPGRADE_CLUSTER } from '../base/upgrade-hints.ts'
import type { CertificateReport, ReadinessCheck } from '../status.ts'
import { copiesCheck } from './copies-check.ts'

export interface ReadinessInfo {
  readonly lowOnSpace: boolean
  readonly mayLead: boolean
  readonly certificates: readonly CertificateReport[]
  readonly clusterId: string | null
  readonly dirId: string
  readonly map: ShardMap | null
  /** The names of the members that are too old, or null once the cluster has `LEVEL_MIN`. */
  readonly tooOld: readonly string[] | null
  /** True if the node has a plain Redis port, and the plan does not let that port serve. */
  readonly isRedisClosed: boolean
  readonly isReachable: (node: DirId) => boolean
  readonly replicaOf: (group: number) => ReadinessReplica | undefined
  /** Returns true if the group's replica has caught up with the commit index at least once since this process started. */
  readonly hasCaughtUp: (group: number) => boolean
  readonly isDeclining: (group: number) => boolean
  /** Returns true if a transfer of the group's leadership has just begun. */
  readonly isTransferring: (group: number) => boolean
  readonly quarantined: readonly { readonly group: number; readonly reason: string | null }[]
  /** True while this node is new and the cluster relies on it to host missing replicas. */
  readonly isFilling: boolean
  /** Returns true while a replica of the group is still being copied to this node. The node can be ready without that replica. */
  readonly isArriving: (group: MapGroup) => boolean
  /** Returns the groups of the whole cluster that have too few live copies. */
  readonly missing: () => readonly MissingCopy[]
}

export type ReadinessReplica = Pick<Replica, 'group' | 'condition' | 'reason'> & {
  readonly raft: Pick<Replica['raft'], 'role' | 'leader' | 'servesReads'>
}

export function readinessInfoOf(deps: NodeDeps, hasRedisPort: boolean): ReadinessInfo {
  const { dirId, clusterId } = deps.identity()
  const { map } = deps.map
  const { level } = deps
  return {
    lowOnSpace: deps.memory.admission === 'diskFull',
    mayLead: deps.eligibility.mayLead,
    certificates: deps.certificates.report(),
    clusterId,
    dirId,
    map,
    tooOld: map === null || level.has(level.min) ? null : deps.levelRaiser.membersBelow(level.min, map),
    isRedisClosed: hasRedisPort && !deps.plan.record.plan.redis.standalone,
    isReachable: (node) => deps.peerHealth.isActive(node),
    replicaOf: (group) => deps.replicas.get(group)?.replica,
    hasCaughtUp: (group) => {
      const replica = deps.replicas.get(group)?.replica
      return replica !== undefined && deps.quiet.hasCaughtUp(replica, replica.state.appliedIndex)
    },
    isDeclining: (group) => deps.followerSpace.isDeclining(group),
    isTransferring: (group) => deps.transfers.isRecent(group),
    quarantined: deps.replicas.quarantined(),
    isFilling: deps.copies.isFilling,
    isArriving: (group) => deps.copies.isArriving(group),
    missing: () => deps.copies.missing(),
  }
}

/** Runs the readiness checks of a running node, including one for each group that the map assigns to it. */
export function readinessOf(info: ReadinessInfo): ReadinessCheck[] {
  const { clusterId, map, dirId, quarantined, isReachable } = info
  // Creating the first shards is the last step of forming a cluster.
  const formed = map !== null && map.groups.some(({ group }) => group !== META_GROUP)
  const here = (map?.groups ?? []).filter(({ replicas }) => replicas.some(({ node }) => node === dirId))
  const arriving = new Set(here.filter(info.isArriving).map(({ group }) => group))
  const groups = new Set([...here.map(({ group }) => group), ...quarantined.map(({ group }) => group)])
  const hostsShards = [...groups].some((group) => group !== META_GROUP && !arriving.has(group))
  const isAlone = !(map?.nodes ?? []).some((node) => node.dirId !== dirId && isReachable(node.dirId))
  const hasReplica = [...groups].some((group) => !arriving.has(group))
  // An isolated node without a complete replica fails the check `peers` instead.
  const checksCopies = isAlone ? info.isFilling && hasReplica : info.isFilling || !hostsShards
  return [
    storageCheck(info),
    ...certificateChecks(info.certificates),
    healthCheck('cluster', clusterId !== null, clusterId ?? 'has not joined a cluster yet'),
    healthCheck('map', formed, formed ? `epoch ${map.epoch}` : 'has no shards yet'),
    ...(formed && info.tooOld !== null ? [levelCheck(info.tooOld)] : []),
    ...(formed && info.isRedisClosed ? [redisCheck] : []),
    ...(groups.has(META_GROUP) ? [] : [healthCheck('meta group', formed, 'not hosted here')]),
    // On a node without a complete replica, no per-group check would reveal a partition, so check that peers are reachable. A partitioned
    // node could only redirect clients to nodes that it cannot reach.
    ...(formed && !hasReplica
      ? [
          healthCheck(
            'peers',
            !isAlone,
            isAlone ? 'cannot reach any other node' : 'reachable; this node hosts no shard',
          ),
        ]
      : []),
    ...(formed && checksCopies ? [copiesCheck(map, info.missing())] : []),
    ...[...groups]
      .toSorted((one, other) => one - other)
      .map((group) => groupCheck(info, group, arriving.has(group))),
  ]
}

/** Stops a rollout at its first node, while the other nodes still serve the Redis keys where 0.11.0 kept them. */
const redisCheck = healthCheck(
  'redis',
  false,
  `the Redis port is closed until you run: ${STANDALONE_COMMAND}`,
)

/** Stops a rollout beside an older release at its first node, while the other nodes still have their majority. */
function levelCheck(tooOld: readonly string[]): ReadinessCheck {
  if (tooOld.length === 0)
    return healthCheck('level', false, `waits until the cluster has level ${LEVEL_MIN}`)
  return healthCheck('level', false, `refuses ${tooOld.join(', ')}: ${UPGRADE_CLUSTER}`)
}

function storageCheck({ lowOnSpace, mayLead }: ReadinessInfo): ReadinessCheck {
  if (lowOnSpace) return healthCheck('storage', false, 'low on space: writes are refused')
  return healthCheck('storage', mayLead, mayLead ? 'writable' : 'a disk write or sync is stalled')
}

function groupCheck(
  { replicaOf, hasCaughtUp, isDeclining, isTransferring, quarantined }: ReadinessInfo,
  group: number,
  isArriving: boolean,
): ReadinessCheck {
  const replica = replicaOf(group)
  const quarantinedReplica = quarantined.find((one) => one.group === group)
  const found = replicaCheck(
    group,
    replica === undefined ? undefined : replicaReadinessOf(replica, isDeclining(group)),
  )
  const { name } = found
  if (isArriving) return healthCheck(name, true, 'being copied to this node')
  if (replica === undefined && quarantinedReplica !== undefined)
    return healthCheck(name, false, `condemned: ${quarantinedReplica.reason ?? 'unknown reason'}`)
  // A replica that is still applying its log is not ready. If a rolling restart moved on to the next node, this replica might become leader
  // and be unable to answer.
  if (found.ok && !hasCaughtUp(group)) return healthCheck(name, false, 'still applying its log')
  // All replicas lack a serving leader during a transfer. If they failed this check, a load balancer could drop all nodes at once.
  if (!found.ok && replica?.condition === 'live' && isTransferring(group) && hasCaughtUp(group))
    return healthCheck(name, true, 'its leadership is being transferred')
  return found
}

function replicaReadinessOf(
  { condition, reason, raft }: ReadinessReplica,
  declining: boolean,
): ReplicaReadiness {
  return {
    state: condition,
    reason,
    role: raft.role,
    leader: raft.leader,
    servesReads: raft.servesReads,
    declining,
  }
}
