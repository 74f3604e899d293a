// Every event that a node logs, with its level and its meaning. The codes are stable. `npm run fix` copies this list to
// docs/reference/log-events.md.
import type { LogLevel } from './log-options.ts'

export interface EventCode {
  readonly level: LogLevel
  readonly means: string
}

export const eventCodes: Readonly<Record<string, EventCode>> = {
  thread_pool_small: {
    level: 'warn',
    means:
      'the thread pool started before `quorate` could size it; set the environment variable shown in `set`',
  },
  memory_short: {
    level: 'warn',
    means: '`limitBytes` is below `neededBytes`; the system may kill the node under load',
  },
  listening: {
    level: 'info',
    means: 'the log has been loaded, and the client and peer ports are open; gives the advertised addresses',
  },
  http_listening: { level: 'info', means: 'the operator port is open' },
  redis_listening: { level: 'info', means: 'the Redis port is open' },
  redis_door_fault: { level: 'error', means: 'a Redis command hit an internal error' },
  redis_closed: {
    level: 'error',
    means:
      'the cluster was created by an earlier release, so the Redis port at `address` refuses all commands and the node is not ready; `hint` says what to do',
  },
  redis_opened: { level: 'info', means: 'the Redis port at `address` serves commands again' },
  redis_isolated: {
    level: 'warn',
    means:
      'the node has reached the leader of no shard for 5 s, so the Redis port at `address` fails `PING` and closes its connections',
  },
  redis_isolation_ended: { level: 'info', means: 'the Redis port at `address` passes `PING` again' },
  redis_subscriber_slow: {
    level: 'warn',
    means: 'the Redis client at `from` left too many messages unread, and was disconnected',
  },
  redis_subscribers_missed_messages: {
    level: 'warn',
    means:
      '`count` subscribers may have missed messages while `peer` was out of reach, and were disconnected',
  },
  redis_client_evicted: {
    level: 'warn',
    means:
      'Redis clients that read no replies held over `bytesMax`; the one at `from` held the most, `bytes`, and was disconnected',
  },
  redis_command_missing: {
    level: 'info',
    means: 'a Redis client sent an unsupported `command`; logged once per distinct value',
  },
  redis_limit_exceeded: {
    level: 'warn',
    means:
      'a Redis `command` failed at the named `limit`; logged at most once a minute for each limit, with the `count` since the start',
  },
  connections_full: {
    level: 'warn',
    means:
      'the connection limit was reached; the oldest idle connections are closed, or new ones if none is idle',
  },
  origin_refused: {
    level: 'warn',
    means: 'a web page from `origin` tried to connect; logged once per distinct value. See `--allow-origin`',
  },
  host_refused: {
    level: 'warn',
    means:
      'the operator port refused a request for the unknown host name `host`; logged once per distinct value. See `--allow-host`',
  },
  certificate_expires: {
    level: 'warn',
    means: 'the certificate for clients or nodes (`between`) expires in `daysLeft` days; logged daily',
  },
  authority_expires: {
    level: 'warn',
    means: 'the CA certificate for clients or nodes (`between`) expires in `daysLeft` days; logged daily',
  },
  certificate_unfit: {
    level: 'warn',
    means:
      "clients or nodes (`between`) will reject this node's certificate (see `reason`); logged at startup, at expiry and daily",
  },
  certificate_taken: { level: 'info', means: 'new certificate files are in use' },
  certificate_refused: {
    level: 'warn',
    means: 'new certificate files are unusable (see `reason`); the old ones stay in use',
  },
  handshake_refused: {
    level: 'warn',
    means: 'the TLS handshake with `from` failed (see `reason`); logged once per distinct value',
  },
  admin_token_not_written: { level: 'warn', means: 'the file `admin-token` could not be written' },
  access_refused: { level: 'warn', means: 'a client was refused or disconnected (see `reason`)' },
  right_refused: {
    level: 'warn',
    means: 'the token named in `by` lacks the required `right`, or does not cover the requested keys',
  },
  operation: {
    level: 'info',
    means: 'the token named in `by` was used to change the cluster or to back up a shard',
  },
  near_cache_delays: {
    level: 'warn',
    means:
      'answers waited `waitedMs` for the near cache of the client at `address`, with `token`; logged again after ten quiet minutes',
  },
  client_held_back: {
    level: 'warn',
    means:
      'the client at `from`, with the token `by`, was throttled for exceeding its fair share; logged again for that token after ten quiet minutes',
  },
  peer_unproved: {
    level: 'warn',
    means: 'a caller claims to be node `name`, but has the certificate of `certificateOf`',
  },
  hangup_ignored: { level: 'info', means: 'SIGHUP was ignored; settings are read only at startup' },
  stopping: {
    level: 'info',
    means: 'the node is no longer ready and is transferring leadership of its shards',
  },
  stop_waits: {
    level: 'info',
    means:
      'shutdown is waiting up to `atMostMs` for replacement replicas of `groups`; another SIGTERM ends the wait',
  },
  stopped: { level: 'info', means: 'the node has stopped cleanly' },
  stop_overdue: { level: 'error', means: 'shutdown took too long; the process exits now' },
  start_failed: { level: 'error', means: 'the node cannot start (see `reason`)' },
  halted: { level: 'error', means: 'the node can no longer keep its guarantees; the process exits' },
  close_failed: { level: 'error', means: 'a resource could not be closed cleanly' },
  cluster_formed: { level: 'info', means: 'this node has formed a cluster' },
  cluster_joined: { level: 'info', means: 'this node has joined a cluster' },
  bootstrap_waits: {
    level: 'warn',
    means:
      'this node has no cluster yet: it is waiting for `nodes`, or has no nodes to bootstrap with or join',
  },
  bootstrap_refused: { level: 'warn', means: 'a node listed in `--bootstrap` or `--join` refused this node' },
  database_full: {
    level: 'warn',
    means:
      'the Redis `database` has reached its limit of `bytesMax`, and refuses new data; `hint` says what to do',
  },
  database_full_ended: {
    level: 'info',
    means:
      '`database` has `room` and has refused no write for 10 s, or this node no longer leads its shard (`leadsNoMore`)',
  },
  entries_declined: {
    level: 'warn',
    means: 'the disk is nearly full, so this node takes no entries while the other nodes form a quorum',
  },
  disk_watch: {
    level: 'warn',
    means: 'a disk write or sync is stalled (`handOver`, `stepDown`), or has recovered (`well`)',
  },
  starvation_began: {
    level: 'warn',
    means:
      'most nodes keep stalling, for up to `stallMs`; this node waits longer before it replaces a leader',
  },
  starvation_ended: {
    level: 'info',
    means: 'most nodes respond promptly again, and the usual timeouts apply',
  },
  leader_stuck: {
    level: 'warn',
    means: "this leader's proposals are not being committed; another node should take over",
  },
  stepped_down: {
    level: 'warn',
    means: 'this node stepped down as leader because of a disk problem or a lack of progress',
  },
  leads: { level: 'info', means: 'this node leads the shard, in `term`' },
  leads_no_more: { level: 'info', means: 'this node no longer leads the shard' },
  led_elsewhere: {
    level: 'debug',
    means: 'the node `leader` leads the shard, in `term`; logged by the other replicas',
  },
  replica_created: { level: 'info', means: 'this node now hosts the shard' },
  replica_removed: { level: 'info', means: 'this node has deleted its copy of the shard' },
  replica_stopped: { level: 'error', means: 'a replica cannot continue until the node restarts' },
  replica_condemned: {
    level: 'error',
    means: 'a replica was quarantined: its data cannot be trusted and is never used again',
  },
  snapshot_installed: { level: 'info', means: 'a replica caught up from a snapshot of `bytes` bytes' },
  snapshot_failed: { level: 'warn', means: 'a snapshot could not be sent; it is retried' },
  copy_failed: { level: 'warn', means: 'copying a shard for a backup failed; the backup retries' },
  snapshot_given_up: {
    level: 'warn',
    means: 'a snapshot transfer was aborted because the receiver stopped responding',
  },
  snapshot_refused: { level: 'warn', means: 'a received snapshot was not installed' },
  stray_rows_damaged: { level: 'warn', means: 'rows that belong to no replica are unreadable' },
  scrubbed: { level: 'debug', means: 'the whole state store was read, and is intact' },
  slot_move_waits: {
    level: 'warn',
    means: 'slots cannot move here: the log clocks of the two shards differ by `differMs`',
  },
  slots_moved: {
    level: 'info',
    means: 'slots were moved to this shard; none was blocked for longer than `pauseMs`',
  },
  slots_given_back: {
    level: 'warn',
    means: 'a slot move was rolled back, so the slots stay in their old shard (see `reason`)',
  },
  slots_recovered: { level: 'info', means: 'a recovered shard serves these slots again' },
  slots_lost: {
    level: 'error',
    means: 'all copies of the slots listed in `which` were lost; the slots are available again, but empty',
  },
  flight_recorded: { level: 'warn', means: 'a flight recording was written to `path`' },
  flight_recording_failed: { level: 'warn', means: 'a flight recording could not be written' },
  level_raised: {
    level: 'info',
    means: "the cluster's level rose to `to`, so no node can go back to a release below that level",
  },
  labels_refused: { level: 'warn', means: 'the cluster refuses the labels of this node (see `reason`)' },
  copies_share_machine: {
    level: 'warn',
    means:
      'after a move, the `nodes` of one `machine` each have a copy of shard `group`; run `quorate doctor`',
  },
  address_unknown: { level: 'warn', means: 'the node listens on all addresses, and has none to advertise' },
  address_shared: {
    level: 'warn',
    means:
      'the running node `name` advertises the same `clientAddress`, so clients cannot choose between the two',
  },
  peers_not_found: {
    level: 'warn',
    means: 'members were not reached at the addresses in `tried`; logged once, the search continues',
  },
  peer_found: { level: 'info', means: 'a peer was found at a different address than the shard map lists' },
  peer_lost: { level: 'warn', means: 'a peer connection was lost; the node reconnects' },
  peer_silent: { level: 'warn', means: 'a peer timed out and was disconnected' },
  peer_refused: { level: 'warn', means: "a peer refused this node's connection" },
  peer_too_old: {
    level: 'error',
    means: 'this node refuses a peer of an older release; `hint` says what to do',
  },
  peer_refused_here: { level: 'warn', means: "this node refused a peer's connection" },
  peer_fault: { level: 'warn', means: 'a peer sent an invalid message; it is ignored and disconnected' },
  peer_bad_frame: {
    level: 'warn',
    means: 'a caller at the peer port speaks another protocol; it is ignored and disconnected',
  },
  peer_bad_report: { level: 'warn', means: 'a peer sent an invalid report about its shards' },
  peer_unexpected_frame: { level: 'warn', means: 'a peer sent an unexpected frame' },
}

export function levelOf(code: string): LogLevel {
  return Object.hasOwn(eventCodes, code) ? (eventCodes[code]?.level ?? 'info') : 'info'
}
