// Builds the node's status document on demand.
import { isDefaultRedisSettings, NODE_FEATURES } from '@quorate/protocol'
import { buildVersion } from '@quorate/runtime'
import { zeroShardCounts } from '@quorate/state-machine'
import { durationBoundsMs, type LogStats, type RecoveredReplica } from '@quorate/storage'
import type { MapHolder } from '../control/members/map-holder.ts'
import type { HostedReplica } from '../control/hosting/host-replica.ts'
import type { NodeDeps } from '../lifecycle/node-deps.ts'
import { largestSlotWithoutDatabases, statsWithoutFlushed } from '../shard/database-quotas.ts'
import type { ClientCounts } from './metrics.ts'
import { databaseStatus } from './database-status.ts'
import { memoryStatus } from './memory-status.ts'
import { RequestCounts } from './request-counts.ts'
import { servesReads } from './serves-reads.ts'
import type { NodeStatus, ShardStatus } from '../status.ts'

export function shardStatus(hosted: HostedReplica, map: MapHolder, durableIndex: number): ShardStatus {
  const { replica, shard } = hosted
  const { raft, state } = replica
  const { voters, outgoing, learners } = raft.configuration
  const names = (incarnations: Iterable<number>): string[] =>
    [...incarnations].map((one) => map.node(map.nodeOf(replica.group, one) ?? '')?.name ?? `?${one}`)
  const leader = raft.leader === null ? null : map.nodeOf(replica.group, raft.leader)
  const databases = databaseStatus(hosted, map.bytesMax)
  const largestSlot = shard !== null && replica.isLeader ? largestSlotWithoutDatabases(shard.state) : null
  const bytesMaxAtEviction = shard?.bytesMaxAtEviction ?? 0
  const clockLeadMs = replica.clockLeadMs()
  return {
    group: replica.group,
    incarnation: replica.incarnation,
    state: replica.condition,
    reason: replica.reason,
    role: raft.role,
    term: raft.currentTerm,
    durableTerm: raft.durableTerm,
    voters: names(new Set([...voters, ...outgoing])),
    learners: names(learners),
    leader: leader === null ? null : (map.node(leader)?.name ?? null),
    firstIndex: replica.firstIndex,
    lastIndex: raft.lastIndex,
    durableIndex: raft.durableIndex,
    commitIndex: raft.commitIndex,
    appliedIndex: state.appliedIndex,
    checkpointIndex: durableIndex,
    lag: raft.commitIndex - state.appliedIndex,
    slots: shard?.state.stats.slots ?? 0,
    keys: shard?.state.stats.keys ?? 0,
    ...(shard === null ? noContent : contentStatus(shard)),
    ...(databases.length > 0 && { databases }),
    ...(largestSlot !== null && { largestSlot }),
    ...(bytesMaxAtEviction > 0 && { bytesMaxAtEviction }),
    ...(shard?.neverEvicts === true && { policy: 'noeviction' }),
    snapshotsInstalled: replica.snapshotsInstalled,
    stateHash: state.stateHash(),
    servesReads: raft.servesReads,
    ...(clockLeadMs > 0 && { clockLeadMs }),
  }
}

const noContent = {
  bytes: 0,
  pinnedBytes: 0,
  bytesMax: 0,
  ...zeroShardCounts,
  lastVersion: 0,
}

function contentStatus({ state, bytesMax }: NonNullable<HostedReplica['shard']>): typeof noContent {
  const { bytes, pinnedBytes } = statsWithoutFlushed(state)
  const { lastVersion } = state
  return { bytes, pinnedBytes, bytesMax, ...state.counts, lastVersion }
}

/** Returns the status of a replica that was quarantined before this start or during recovery, and so has no Raft core. */
export function quarantinedStatus(found: RecoveredReplica): ShardStatus {
  return {
    group: found.group,
    incarnation: found.incarnation,
    state: 'condemned',
    reason: found.reason,
    role: 'follower',
    term: found.hardState.currentTerm,
    durableTerm: found.hardState.currentTerm,
    voters: [],
    learners: [],
    leader: null,
    firstIndex: (found.compacted?.index ?? 0) + 1,
    lastIndex: found.lastIndex,
    durableIndex: found.lastIndex,
    commitIndex: 0,
    appliedIndex: 0,
    checkpointIndex: 0,
    lag: 0,
    slots: 0,
    keys: 0,
    ...noContent,
    snapshotsInstalled: 0,
    stateHash: '',
    servesReads: false,
  }
}

function clientsStatus(clients: ClientCounts | null): NodeStatus['clients'] {
  const { operations, durations, corrections } = clients?.counts ?? new RequestCounts()
  return {
    connections: clients?.connections ?? 0,
    reads: operations.read,
    writes: operations.write,
    ...corrections,
    durations: { boundsMs: durationBoundsMs, ...durations },
  }
}

interface NodeInfo extends Pick<NodeStatus, 'ports'> {
  readonly state: NodeStatus['state']
  readonly name: string
  readonly clientAddress: string
  readonly peerAddress: string
  /** Null until the client port is open. */
  readonly clients: ClientCounts | null
  readonly certificates: NonNullable<NodeStatus['certificates']>
}

function logStatus(
  { batches, syncs, bytesWritten, lifetimeUsed }: LogStats,
  meanWriteMs: number | null,
): NodeStatus['log'] {
  return { batches, syncs, bytesWritten, meanWriteMs, lifetimeUsed }
}

/** Each node reports all drains, because a drained node is often stopped, and cannot report its own. */
function drainStatus({ plan, map }: NodeDeps): Pick<NodeStatus, 'drainedNodes'> {
  const drainedNodes = plan.record.plan.drained.flatMap((dirId) => map.node(dirId)?.name ?? [])
  return drainedNodes.length === 0 ? {} : { drainedNodes }
}

function loadStatus(
  { saturation, starvation, fairQueuing }: NodeDeps,
  now: number,
): Pick<NodeStatus, 'saturation' | 'starvation' | 'busiestClients' | 'heldClients'> {
  return {
    ...saturation.statusAt(now),
    ...starvation.statusAt(now),
    busiestClients: fairQueuing.meters.busiest,
    heldClients: fairQueuing.throttled,
  }
}

function peersStatus(deps: NodeDeps, now: number): NodeStatus['nodes'] {
  return (deps.map.map?.nodes ?? []).map((node) => {
    const lastContactAt = deps.peerHealth.lastContactAt(node.dirId)
    const heardMsAgo = lastContactAt === null ? null : Math.round(now - lastContactAt)
    const roundTripMs = deps.roundTrips.of(node.dirId)
    const interruptions = deps.pairs.interruptionsOf(node.dirId)
    return {
      ...node,
      heardMsAgo,
      ...(roundTripMs !== null && { roundTripMs }),
      ...(interruptions !== null && { interruptions }),
    }
  })
}

export function nodeStatus(deps: NodeDeps, info: NodeInfo): NodeStatus {
  const { dirId, boot, clusterId } = deps.storage.identity
  const now = deps.now()
  const shards = [...deps.replicas.all()].map((hosted): ShardStatus => {
    const { group } = hosted.replica
    const electionsWon = hosted.replica.recentElections.count(now)
    return {
      ...shardStatus(hosted, deps.map, deps.checkpointer.durableIndex(group)),
      servesReads: servesReads(hosted, deps),
      ...(electionsWon !== null && { electionsWon }),
      ...(deps.followerSpace.isDeclining(group) && { declining: true }),
    }
  })
  const slotMoves = deps.slotMoves.moves.map(({ id, from, to, slots, back }) => {
    return { move: id, from, to, left: slots.length, back }
  })
  return {
    id: info.name,
    version: buildVersion,
    features: NODE_FEATURES,
    level: deps.finalizer.status,
    dirId,
    boot,
    uptimeMs: Math.round(now - deps.startedAt),
    clusterId,
    pid: process.pid,
    ...(deps.machineBoot !== null && { machineBoot: deps.machineBoot }),
    clientAddress: info.clientAddress,
    peerAddress: info.peerAddress,
    httpAddress: deps.options.httpAddress?.() ?? null,
    state: info.state,
    mapEpoch: deps.map.epoch,
    maxBytes: deps.map.bytesMax,
    ...(!isDefaultRedisSettings(deps.plan.record.plan.redis) && { redis: deps.plan.record.plan.redis }),
    ...drainStatus(deps),
    lowOnSpace: deps.storage.lowOnSpace,
    ...deps.diskMonitor.status,
    log: logStatus(deps.storage.log.stats, deps.eligibility.meanWriteMs),
    memory: memoryStatus(deps),
    ...(deps.effort !== undefined && { busyMs: Math.round(deps.effort.busyMs()) }),
    clockAheadMs: deps.peerHealth.clockAheadMs(),
    ...(info.certificates.length > 0 && { certificates: info.certificates }),
    clients: clientsStatus(info.clients),
    ...(info.ports !== undefined && { ports: info.ports }),
    near: deps.nearClients.status,
    ...loadStatus(deps, now),
    exceededLimits: deps.exceededLimits.status,
    nodes: peersStatus(deps, now),
    shards: [...shards, ...deps.replicas.quarantined().map(quarantinedStatus)].toSorted(
      (left, right) => left.group - right.group,
    ),
    changes: [...deps.map.changes].map(([group, { id, target, cancelled }]) => ({
      group,
      id,
      target: target.map((one) => deps.map.node(deps.map.nodeOf(group, one) ?? '')?.name ?? `?${one}`),
      cancelled,
      step: deps.driver.stepOf(group),
    })),
    ...(slotMoves.length > 0 && { slotMoves }),
  }
}
