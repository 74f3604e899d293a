// The names, types and labels of the metrics.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { address } from '../support/ports.mjs'

/** The metrics that every node has samples of, by their type and their labels beside `node`. Names are without `quorate_`. */
const sampled = {
  gauge: `map_epoch low_on_space log_segments log_busy_seconds overlay_bytes client_connections ready build_info max_bytes disk_free_bytes
    disk_reserve_bytes process_resident_memory_bytes process_start_time_seconds process_open_fds nodejs_eventloop_lag_p99_seconds
    nodejs_heap_size_used_bytes`,
  counter: 'log_batches_total log_syncs_total log_written_bytes_total process_cpu_seconds_total',
  histogram: 'log_write_seconds',
  'counter kind': 'client_operations_total',
  'counter kind outcome': 'client_requests_total',
  'gauge part': 'disk_used_bytes',
  'gauge peer': 'peer_silence_seconds',
  'gauge port': 'port_connections port_connections_max',
  'counter port': 'port_dropped_connections_total',
  'gauge shard role': 'shard_role',
  'gauge shard': `shard_live shard_leader_known shard_serves_reads shard_term shard_last_index shard_commit_index shard_applied_index
    shard_lag shard_checkpoint_index shard_slots shard_keys shard_bytes shard_sessions shard_queued_bytes`,
  'counter shard':
    'shard_hits_total shard_misses_total shard_evictions_total shard_expiries_total shard_snapshots_installed_total',
}

/** The other metrics, by their type. */
const declared = {
  gauge: `clock_ahead_seconds moves_paused memory_used_bytes entry_memory_bytes entry_memory_max_bytes share_waiting_requests
    near_holders locks_held lock_waiters pubsub_subscriptions pubsub_waiting_bytes watch_streams watch_window_bytes shard_copies_missing
    database_bytes database_limit_bytes shard_clock_lead_seconds`,
  counter: `share_waits_total share_held_seconds_total share_refusals_total near_reads_total near_grants_total near_recalls_total
    near_awaited_seconds_total near_delays_total lock_grants_total lock_renewals_total lock_expiries_total lock_missed_turns_total
    pubsub_published_total pubsub_notifications_total pubsub_delivered_total pubsub_dropped_total pubsub_slow_subscribers_total
    watch_changes_total watch_gaps_total overloaded_total client_false_hits_total client_false_misses_total client_unseen_misses_total
    redis_limit_exceeded_total redis_unseen_hits_total redis_unseen_misses_total large_calls_total shard_elections_total
    shard_leader_transfers_total shard_internal_hits_total shard_internal_misses_total shard_queue_evictions_total`,
  histogram: 'client_request_seconds near_wait_seconds',
}

// The metrics of requests and of databases need a request to each node, and a key.
const cache = await connect({ timeout: '1m' })
await cache.status()
const redis = new Redis(`redis://${address('redis')}/5`)
await redis.set('metrics', 1)
const scrape = async () => (await fetch(`http://${address('http')}/metrics`)).text()
const DATABASE_LIMIT = /^quorate_database_limit_bytes\{.*\bdatabase="21".*\} 134217728$/m
let shown = await scrape()
for (const deadline = Date.now() + 60_000; !DATABASE_LIMIT.test(shown); shown = await scrape())
  assert.ok(Date.now() < deadline, 'the node shows the limit of the database')

for (const [kind, names] of [...Object.entries(sampled), ...Object.entries(declared)])
  for (const name of names.split(/\s+/))
    assert.ok(shown.includes(`# TYPE quorate_${name} ${kind.split(' ')[0]}\n`), `${name} is a ${kind}`)
for (const [kind, names] of Object.entries(sampled))
  for (const name of names.split(/\s+/)) {
    const sample = new RegExp(`^quorate_${name}(?:_count)?\\{(?<labels>.*)\\} [\\d.e+-]+$`, 'm').exec(shown)
    assert.ok(sample, `there is a sample of ${name}`)
    for (const label of [...kind.split(' ').slice(1), 'node'])
      assert.match(sample.groups.labels, new RegExp(`\\b${label}="`), name)
  }
assert.match(shown, /^quorate_shard_role\{shard="meta",role="\w+",node="n1"\} 1$/m)
assert.match(shown, /^quorate_build_info\{.*\bversion=".+".*\} 1$/m)
assert.match(shown, /^quorate_max_bytes\{.*\} 268435456$/m)
assert.match(shown, /^quorate_port_connections\{.*port="client"/m)
for (const bound of [5, 60])
  assert.match(shown, new RegExp(`^quorate_client_request_seconds_bucket\\{.*le="${bound}"`, 'm'))

await redis.flushdb()
redis.disconnect()
await cache.close()
