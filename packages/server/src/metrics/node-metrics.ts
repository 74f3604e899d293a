// Defines a node's metrics and how each is read from `NodeMeasures`. `npm run fix` lists them in docs/reference/metrics.md.
import type { NodeMeasures, ShardMeasures } from '@quorate/node'
import { databaseMetrics } from './database-metrics.ts'
import { diskMetrics } from './disk-metrics.ts'
import {
  type MetricDefinition,
  nodeMetric,
  perShard,
  perThrottledToken,
  shardLabel,
} from './metric-definition.ts'
import { hitRateMetrics } from './hit-rate-metrics.ts'
import { portMetrics } from './port-metrics.ts'

const flag = (value: boolean): number => (value ? 1 : 0)
const seconds = (milliseconds: number): number => milliseconds / 1000

const nodeDefinitions: readonly MetricDefinition[] = [
  nodeMetric(
    'gauge',
    'quorate_map_epoch',
    'Version of the shard map on this node',
    ({ mapEpoch }) => mapEpoch,
  ),
  nodeMetric('gauge', 'quorate_max_bytes', 'Size limit of the cluster; 0 if none', (node) => node.maxBytes),
  {
    name: 'quorate_certificate_days',
    type: 'gauge',
    help: 'Days until a certificate of this node expires',
    labels: ['between'],
    read: ({ certificates }) =>
      certificates.map(({ between, daysLeft }) => ({ labels: { between }, value: daysLeft })),
  },
  {
    name: 'quorate_authority_days',
    type: 'gauge',
    help: 'Days until the CA certificate expires',
    labels: ['between'],
    read: ({ certificates }) =>
      certificates.flatMap(({ between, authorityDaysLeft }) =>
        authorityDaysLeft === undefined ? [] : [{ labels: { between }, value: authorityDaysLeft }],
      ),
  },
  {
    name: 'quorate_clock_ahead_seconds',
    type: 'gauge',
    help: 'How far the wall clock is ahead of a majority of the nodes; negative if behind',
    labels: [],
    read: ({ clockAheadMs }) => (clockAheadMs === null ? [] : [{ labels: {}, value: seconds(clockAheadMs) }]),
  },
  nodeMetric('gauge', 'quorate_moves_paused', '1 while an operator has paused moves', ({ movesPaused }) =>
    flag(movesPaused),
  ),
  nodeMetric('gauge', 'quorate_low_on_space', '1 while the disk has less than its reserve free', (measures) =>
    flag(measures.lowOnSpace),
  ),
  ...diskMetrics,
  nodeMetric('counter', 'quorate_log_batches_total', 'Batches written to the log', ({ log }) => log.batches),
  nodeMetric('counter', 'quorate_log_syncs_total', 'Syncs of the log', ({ log }) => log.syncs),
  nodeMetric(
    'counter',
    'quorate_log_written_bytes_total',
    'Bytes written to the log',
    ({ log }) => log.bytesWritten,
  ),
  nodeMetric('gauge', 'quorate_log_segments', 'Segments of the log on disk', ({ log }) => log.segments),
  nodeMetric('gauge', 'quorate_log_busy_seconds', 'Age of the log write or sync in progress', ({ log }) =>
    seconds(log.busyMs),
  ),
  nodeMetric(
    'gauge',
    'quorate_overlay_bytes',
    'Bytes of in-memory changes waiting for a checkpoint',
    (measures) => measures.overlayBytes,
  ),
  {
    name: 'quorate_memory_limit_bytes',
    type: 'gauge',
    help: 'Memory limit of the container; absent without a limit',
    labels: [],
    read: ({ memory: { limitBytes } }) => (limitBytes === null ? [] : [{ labels: {}, value: limitBytes }]),
  },
  {
    name: 'quorate_memory_used_bytes',
    type: 'gauge',
    help: 'Memory of the process, without file pages that the system can reclaim',
    labels: [],
    read: ({ memory: { usedBytes } }) => (usedBytes === null ? [] : [{ labels: {}, value: usedBytes }]),
  },
  nodeMetric(
    'gauge',
    'quorate_entry_memory_bytes',
    'Bytes of entries cached in memory that are also on disk',
    ({ memory }) => memory.entryBytes,
  ),
  nodeMetric(
    'gauge',
    'quorate_entry_memory_max_bytes',
    'Limit for the entries cached in memory',
    ({ memory }) => memory.entryBytesMax,
  ),
  nodeMetric(
    'gauge',
    'quorate_client_connections',
    'Connected clients',
    ({ clients }) => clients.connections,
  ),
  ...portMetrics,
  {
    name: 'quorate_client_requests_total',
    type: 'counter',
    help: 'Client requests; the outcome is answered, unknown, or the error code of a refusal',
    labels: ['kind', 'outcome'],
    read: ({ clients }) =>
      clients.requests.map(({ kind, outcome, count }) => ({ labels: { kind, outcome }, value: count })),
  },
  {
    name: 'quorate_overloaded_total',
    type: 'counter',
    help: 'Requests refused with OVERLOADED, including those that succeeded on retry',
    labels: ['reason'],
    read: ({ overloads }) =>
      Object.entries(overloads).map(([reason, value]) => ({ labels: { reason }, value })),
  },
  {
    name: 'quorate_client_operations_total',
    type: 'counter',
    help: 'Keys read and commands executed in answered requests',
    labels: ['kind'],
    read: ({ clients }) =>
      Object.entries(clients.operations).map(([kind, value]) => ({ labels: { kind }, value })),
  },
  ...hitRateMetrics,
  nodeMetric(
    'gauge',
    'quorate_share_waiting_requests',
    'Requests currently waiting in the fair queue',
    ({ shares }) => shares.waiting,
  ),
  perThrottledToken(
    'quorate_share_waits_total',
    'Requests that were delayed by fair queuing',
    ({ waited }) => waited,
  ),
  perThrottledToken(
    'quorate_share_held_seconds_total',
    'Time for which connections were throttled; tokens after the first 32 count as (other)',
    ({ heldMs }) => seconds(heldMs),
  ),
  perThrottledToken(
    'quorate_share_refusals_total',
    'Throttled requests that were refused instead of being queued any longer',
    ({ refused }) => refused,
  ),
  {
    name: 'quorate_peer_silence_seconds',
    type: 'gauge',
    help: 'Time since the last message from a peer; absent before the first',
    labels: ['peer'],
    read: ({ peers }) =>
      peers.flatMap(({ name, heardMsAgo }) =>
        heardMsAgo === null ? [] : [{ labels: { peer: name }, value: seconds(heardMsAgo) }],
      ),
  },
]

const lockDefinitions: readonly MetricDefinition[] = [
  nodeMetric(
    'gauge',
    'quorate_locks_held',
    'Locks that are held in the shards that this node leads',
    ({ locks }) => locks.held,
  ),
  nodeMetric(
    'gauge',
    'quorate_lock_waiters',
    'Calls waiting for a lock in the shards that this node leads',
    ({ locks }) => locks.waiters,
  ),
  nodeMetric(
    'counter',
    'quorate_lock_grants_total',
    'Locks granted, including hand-overs',
    ({ locks }) => locks.grants,
  ),
  nodeMetric(
    'counter',
    'quorate_lock_renewals_total',
    'Lock renewals requested by holders',
    ({ locks }) => locks.renewals,
  ),
  nodeMetric(
    'counter',
    'quorate_lock_expiries_total',
    'Locks that expired because their holders stopped renewing',
    ({ locks }) => locks.expiries,
  ),
  nodeMetric(
    'counter',
    'quorate_lock_missed_turns_total',
    'Lock grants that the waiter did not accept within a second',
    ({ locks }) => locks.missedTurns,
  ),
]

const nearDefinitions: readonly MetricDefinition[] = [
  nodeMetric(
    'counter',
    'quorate_near_reads_total',
    'Reads that clients answered from their near caches, as reported by the clients',
    ({ near }) => near.reads,
  ),
  nodeMetric(
    'counter',
    'quorate_near_grants_total',
    'Keys that clients were allowed to store in their near caches',
    ({ near }) => near.grants,
  ),
  nodeMetric(
    'counter',
    'quorate_near_recalls_total',
    'Invalidation messages sent to near caches',
    ({ near }) => near.recalls,
  ),
  nodeMetric(
    'gauge',
    'quorate_near_holders',
    'Near caches, counted once for each shard that this node leads',
    ({ near }) => near.holders,
  ),
  {
    name: 'quorate_near_awaited_seconds_total',
    type: 'counter',
    help: 'Time that responses waited for near caches, by client token; tokens after the first 32 count as (other)',
    labels: ['token'],
    read: ({ near }) =>
      near.awaited.map(({ token, sumMs }) => ({ labels: { token }, value: seconds(sumMs) })),
  },
  {
    name: 'quorate_near_delays_total',
    type: 'counter',
    help: 'Invalidations that delayed a response by 100 ms or more',
    labels: ['token'],
    read: ({ near }) => near.awaited.map(({ token, delays }) => ({ labels: { token }, value: delays })),
  },
]

/**
 * The type requires a metric for every field of `ShardMeasures` except the labels `group` and `role`, so a new field without a metric does
 * not compile.
 */
const shardMetrics: Record<Exclude<keyof ShardMeasures, 'group' | 'role'> | 'lag', MetricDefinition> = {
  state: perShard(
    'gauge',
    'quorate_shard_live',
    '0 for a replica that is stopped or quarantined (condemned)',
    ({ state }) => flag(state === 'live'),
  ),
  leaderKnown: perShard(
    'gauge',
    'quorate_shard_leader_known',
    '1 while the replica knows a leader',
    ({ leaderKnown }) => flag(leaderKnown),
  ),
  servesReads: perShard(
    'gauge',
    'quorate_shard_serves_reads',
    '1 while this node leads the shard and serves reads',
    (shard) => flag(shard.servesReads && shard.role === 'leader'),
  ),
  clockLeadMs: perShard(
    'gauge',
    'quorate_shard_clock_lead_seconds',
    'How far the log clock is ahead of the wall clock; 0 up to one second, and at a replica that does not lead',
    ({ clockLeadMs = 0 }) => seconds(clockLeadMs),
  ),
  term: perShard(
    'gauge',
    'quorate_shard_term',
    'Term of the replica; each election and each transfer of leadership raises it',
    ({ term }) => term,
  ),
  elections: perShard(
    'counter',
    'quorate_shard_elections_total',
    'Elections that this node won because the shard had no leader, such as after a start or a failure',
    ({ elections }) => elections,
  ),
  transfers: perShard(
    'counter',
    'quorate_shard_leader_transfers_total',
    'Leaderships that another node handed to this node, for example to balance the load',
    ({ transfers }) => transfers,
  ),
  lastIndex: perShard(
    'gauge',
    'quorate_shard_last_index',
    'Index of the last log entry',
    ({ lastIndex }) => lastIndex,
  ),
  commitIndex: perShard(
    'gauge',
    'quorate_shard_commit_index',
    'Index of the last entry known to be committed',
    (shard) => shard.commitIndex,
  ),
  appliedIndex: perShard(
    'gauge',
    'quorate_shard_applied_index',
    'Index of the last entry applied',
    ({ appliedIndex }) => appliedIndex,
  ),
  lag: perShard('gauge', 'quorate_shard_lag', 'Entries known to be committed and not applied', (shard) =>
    Math.max(0, shard.commitIndex - shard.appliedIndex),
  ),
  checkpointIndex: perShard(
    'gauge',
    'quorate_shard_checkpoint_index',
    'Index of the last entry in a durable checkpoint',
    (shard) => shard.checkpointIndex,
  ),
  slots: perShard('gauge', 'quorate_shard_slots', 'Slots that the shard owns', ({ slots }) => slots),
  keys: perShard('gauge', 'quorate_shard_keys', 'Keys in the shard', ({ keys }) => keys),
  bytes: perShard(
    'gauge',
    'quorate_shard_bytes',
    'Size of the entries: key, value and 64 bytes each',
    (shard) => shard.bytes,
  ),
  fillRatio: perShard(
    'gauge',
    'quorate_shard_fill_ratio',
    'Part of its size limit that the shard uses, if the cache has the policy noeviction; otherwise 0',
    ({ fillRatio }) => fillRatio,
  ),
  hits: perShard('counter', 'quorate_shard_hits_total', 'Cache hits on this node', ({ hits }) => hits),
  misses: perShard(
    'counter',
    'quorate_shard_misses_total',
    'Cache misses on this node',
    ({ misses }) => misses,
  ),
  internalHits: perShard(
    'counter',
    'quorate_shard_internal_hits_total',
    'Hits that found the state of a tag or a fill lease, or served a lock request',
    (shard) => shard.internalHits,
  ),
  internalMisses: perShard(
    'counter',
    'quorate_shard_internal_misses_total',
    'Misses that looked for the state of a tag, or served a lock request',
    (shard) => shard.internalMisses,
  ),
  evictions: perShard(
    'counter',
    'quorate_shard_evictions_total',
    'Entries evicted to stay within the size limit',
    (shard) => shard.evictions,
  ),
  queueEvictions: perShard(
    'counter',
    'quorate_shard_queue_evictions_total',
    'Evicted lists and streams that had no time to live',
    (shard) => shard.queueEvictions,
  ),
  expiries: perShard(
    'counter',
    'quorate_shard_expiries_total',
    'Entries removed because they expired',
    (shard) => shard.expiries,
  ),
  sessions: perShard('gauge', 'quorate_shard_sessions', 'Client sessions', ({ sessions }) => sessions),
  queuedBytes: perShard(
    'gauge',
    'quorate_shard_queued_bytes',
    'Bytes of commands waiting to be proposed',
    (shard) => shard.queuedBytes,
  ),
  snapshotsInstalled: perShard(
    'counter',
    'quorate_shard_snapshots_installed_total',
    'Snapshots installed on this node',
    (shard) => shard.snapshotsInstalled,
  ),
}

const shardDefinitions: readonly MetricDefinition[] = [
  {
    name: 'quorate_shard_copies_missing',
    type: 'gauge',
    help: 'Replicas that are missing or on unreachable nodes; reported for every shard, hosted here or not',
    labels: ['shard'],
    read: ({ copiesMissing }) =>
      copiesMissing.map(({ group, count }) => ({ labels: { shard: shardLabel(group) }, value: count })),
  },
  {
    name: 'quorate_shard_role',
    type: 'gauge',
    help: '1 for the role of the replica, for example leader, follower or learner',
    labels: ['shard', 'role'],
    read: ({ shards }) =>
      shards.map(({ group, role }) => ({ labels: { shard: shardLabel(group), role }, value: 1 })),
  },
  ...Object.values(shardMetrics),
]

const pubsubMetric = (
  type: MetricDefinition['type'],
  name: string,
  help: string,
  field: keyof NodeMeasures['pubsub'],
): MetricDefinition => nodeMetric(type, `quorate_pubsub_${name}`, help, ({ pubsub }) => pubsub[field])

const pubsubDefinitions: readonly MetricDefinition[] = [
  pubsubMetric('gauge', 'subscriptions', 'Subscriptions of Redis clients on this node', 'subscriptions'),
  pubsubMetric('counter', 'published_total', 'Messages that clients of this node published', 'published'),
  pubsubMetric(
    'counter',
    'notifications_total',
    'Keyspace notifications generated for the shards that this node leads',
    'notifications',
  ),
  pubsubMetric('counter', 'delivered_total', 'Messages delivered to subscribers on this node', 'delivered'),
  pubsubMetric(
    'counter',
    'dropped_total',
    'Messages dropped because a queue was full or a peer was gone',
    'dropped',
  ),
  pubsubMetric(
    'counter',
    'slow_subscribers_total',
    'Subscribers disconnected for not reading',
    'slowSubscribers',
  ),
  pubsubMetric(
    'gauge',
    'waiting_bytes',
    'Bytes of messages queued for delivery or for a peer',
    'waitingBytes',
  ),
]

export const metricDefinitions: readonly MetricDefinition[] = [
  ...nodeDefinitions,
  ...nearDefinitions,
  ...lockDefinitions,
  ...pubsubDefinitions,
  {
    name: 'quorate_redis_limit_exceeded_total',
    type: 'counter',
    help: 'Redis commands, scripts and transactions that failed at a limit',
    labels: ['limit'],
    read: ({ exceededLimits }) =>
      Object.entries(exceededLimits).map(([limit, value]) => ({ labels: { limit }, value })),
  },
  nodeMetric(
    'counter',
    'quorate_large_calls_total',
    'Runs of commands, scripts and values that were too large for the ordinary path',
    ({ largePrograms }) => largePrograms,
  ),
  ...databaseMetrics,
  nodeMetric(
    'gauge',
    'quorate_watch_streams',
    'Open watch streams; a watch has one per shard that it covers',
    ({ watches }) => watches.streams,
  ),
  nodeMetric(
    'counter',
    'quorate_watch_changes_total',
    'Changes sent to watchers',
    ({ watches }) => watches.changes,
  ),
  nodeMetric(
    'counter',
    'quorate_watch_gaps_total',
    'Watch streams that could not continue without a gap',
    ({ watches }) => watches.gaps,
  ),
  nodeMetric(
    'gauge',
    'quorate_watch_window_bytes',
    'Memory used by the recent changes that replicas keep for watches',
    ({ watches }) => watches.windowBytes,
  ),
  ...shardDefinitions,
]
