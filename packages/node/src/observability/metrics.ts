// Collects a snapshot of a node's metrics for export. The values are either existing counters or computed on demand.
import { zeroShardCounts } from '@quorate/state-machine'
import { RequestCounts } from './request-counts.ts'
import { databaseStatus } from './database-status.ts'
import { memoryStatus } from './memory-status.ts'
import { servesReads } from './serves-reads.ts'
import type { NodeDeps } from '../lifecycle/node-deps.ts'
import type { HostedReplica } from '../control/hosting/host-replica.ts'
import type { NodeMeasures, ShardMeasures } from '../measures.ts'
import { statsWithoutDatabases, statsWithoutFlushed } from '../shard/database-quotas.ts'
import type { LockFigures } from '../status.ts'

export interface ClientCounts {
  readonly connections: number
  readonly counts: RequestCounts
}

export function collectNodeMetrics(
  deps: NodeDeps,
  clients: ClientCounts | null,
): Omit<NodeMeasures, 'certificates'> {
  const { storage } = deps
  const { batches, syncs, bytesWritten, segments, busySince } = storage.log.stats
  const { dirId } = storage.identity
  const now = deps.now()
  const hosted = [...deps.replicas.all()].map((one) => collectShardMetrics(one, deps))
  const quarantined = deps.replicas.quarantined().map(({ group }) => ({ ...quarantinedMetrics, group }))
  return {
    mapEpoch: deps.map.epoch,
    lowOnSpace: storage.lowOnSpace,
    ...deps.diskMonitor.status,
    log: {
      batches,
      syncs,
      bytesWritten,
      segments,
      busyMs: busySince === null ? 0 : now - busySince,
      durations: storage.log.durations,
    },
    clients: {
      connections: clients?.connections ?? 0,
      requests: clients?.counts.requests ?? [],
      operations: clients?.counts.operations ?? { read: 0, write: 0 },
      durations: clients?.counts.durations ?? noCounts.durations,
      ...(clients?.counts ?? noCounts).corrections,
    },
    overloads: deps.overloads.byReason,
    near: deps.nearClients.metrics,
    shares: deps.fairQueuing.metrics,
    locks: lockStats(deps),
    databases: [...deps.replicas.all()].flatMap((one) => databaseStatus(one, deps.map.bytesMax)),
    exceededLimits: deps.exceededLimits.metrics,
    largePrograms: deps.largePrograms.runs,
    pubsub: deps.broker.metrics,
    watches: { ...deps.watches.counts },
    overlayBytes: deps.memory.bytes,
    memory: memoryStatus(deps),
    clockAheadMs: deps.peerHealth.clockAheadMs(),
    copiesMissing: copiesMissing(deps),
    maxBytes: deps.map.bytesMax,
    movesPaused: deps.plan.record.plan.paused,
    peers: (deps.map.map?.nodes ?? [])
      .filter((node) => node.dirId !== dirId)
      .map((node) => {
        const lastContactAt = deps.peerHealth.lastContactAt(node.dirId)
        return { name: node.name, heardMsAgo: lastContactAt === null ? null : now - lastContactAt }
      }),
    shards: [...hosted, ...quarantined].toSorted((one, other) => one.group - other.group),
  }
}

/**
 * Returns each group's number of unreachable replicas, but at least 1 if it is under-replicated. A replica that no node could host is not
 * reported as missing.
 */
function copiesMissing({ map, copies }: NodeDeps): NodeMeasures['copiesMissing'] {
  const missing = new Map(copies.missing().map((one) => [one.group, one]))
  return (map.map?.groups ?? []).map(({ group }) => {
    const { absent = [], prospect = 'nobody' } = missing.get(group) ?? {}
    return { group, count: Math.max(absent.length, prospect === 'nobody' ? 0 : 1) }
  })
}

function collectShardMetrics(hosted: HostedReplica, deps: NodeDeps): ShardMeasures {
  const { replica, shard } = hosted
  const { raft, state } = replica
  const {
    slots = 0,
    keys = 0,
    bytes = 0,
    sessions = 0,
  } = shard === null ? {} : statsWithoutFlushed(shard.state)
  return {
    group: replica.group,
    state: replica.condition,
    role: raft.role,
    leaderKnown: raft.leader !== null,
    servesReads: servesReads(hosted, deps),
    clockLeadMs: replica.clockLeadMs(),
    term: raft.currentTerm,
    ...replica.termsWon,
    lastIndex: raft.lastIndex,
    commitIndex: raft.commitIndex,
    appliedIndex: state.appliedIndex,
    checkpointIndex: deps.checkpointer.durableIndex(replica.group),
    slots,
    keys,
    bytes,
    ...(shard?.state.counts ?? zeroShardCounts),
    sessions,
    queuedBytes: replica.proposals.queuedBytes,
    fillRatio:
      shard?.neverEvicts === true && shard.bytesMax > 0
        ? statsWithoutDatabases(shard.state).bytes / shard.bytesMax
        : 0,
    snapshotsInstalled: replica.snapshotsInstalled,
  }
}

const noCounts = new RequestCounts()

/** Placeholder metrics for a replica that was quarantined before this start or during recovery, and so has no Raft core. */
const quarantinedMetrics: ShardMeasures = {
  group: 0,
  state: 'condemned',
  role: 'follower',
  leaderKnown: false,
  servesReads: false,
  term: 0,
  elections: 0,
  transfers: 0,
  lastIndex: 0,
  commitIndex: 0,
  appliedIndex: 0,
  checkpointIndex: 0,
  slots: 0,
  keys: 0,
  bytes: 0,
  ...zeroShardCounts,
  sessions: 0,
  queuedBytes: 0,
  fillRatio: 0,
  snapshotsInstalled: 0,
}

function lockStats({ replicas }: NodeDeps): LockFigures {
  const all = [...replicas.all()].flatMap(({ shard }) => shard?.locks.stats ?? [])
  const sum = (name: keyof LockFigures): number => all.reduce((total, stats) => total + stats[name], 0)
  return {
    held: sum('held'),
    waiters: sum('waiters'),
    grants: sum('grants'),
    renewals: sum('renewals'),
    expiries: sum('expiries'),
    missedTurns: sum('missedTurns'),
  }
}
