// Every event that a node logs, with its level and its meaning. The codes are stable. `npm run fix` copies this list to
// docs/operations/troubleshooting.md.
import type { LogLevel } from './log-options.ts'

export interface EventCode {
  readonly level: LogLevel
  readonly means: string
}

export const eventCodes: Readonly<Record<string, EventCode>> = {
  thread_pool_small: {
    level: 'warn',
    means:
      'the thread pool started before `quorate` could size it; put the variable in `set` into the environment',
  },
  memory_short: {
    level: 'warn',
    means: '`limitBytes` is below `neededBytes`; the system may kill the node under load',
  },
  listening: {
    level: 'info',
    means: 'the log is read, and the client and peer ports are open; gives the advertised addresses',
  },
  http_listening: { level: 'info', means: 'the operator port is open' },
  redis_listening: { level: 'info', means: 'the Redis port is open' },
  redis_door_fault: { level: 'error', means: 'a Redis command hit an internal error' },
  redis_subscriber_slow: {
    level: 'warn',
    means: 'the Redis client at `from` left too many messages unread, and was disconnected',
  },
  redis_command_missing: {
    level: 'info',
    means: 'a Redis client sent an unsupported `command`; logged once for each',
  },
  connections_full: {
    level: 'warn',
    means:
      'too many connections for the limit of open files; the oldest silent ones are closed, or else new ones',
  },
  origin_refused: {
    level: 'warn',
    means: 'a web page from `origin` tried to connect; logged once for each. See `--allow-origin`',
  },
  host_refused: {
    level: 'warn',
    means: 'the operator port was addressed as `host`; logged once for each. See `--allow-host`',
  },
  certificate_expires: {
    level: 'warn',
    means: 'the certificate for `between` expires in `daysLeft` days; logged daily',
  },
  authority_expires: {
    level: 'warn',
    means: 'the authority for `between` expires in `daysLeft` days; logged daily',
  },
  certificate_unfit: {
    level: 'warn',
    means: 'others will reject the certificate for `between`, for `reason`; logged at the start and daily',
  },
  certificate_taken: { level: 'info', means: 'new certificate files are in use' },
  certificate_refused: {
    level: 'warn',
    means: 'new certificate files are unusable, for `reason`; the old ones stay in use',
  },
  handshake_refused: { level: 'warn', means: 'TLS with `from` failed, for `reason`; logged once for each' },
  admin_token_not_written: { level: 'warn', means: 'the file `admin-token` could not be written' },
  access_refused: { level: 'warn', means: 'a client was refused or disconnected, for `reason`' },
  right_refused: { level: 'warn', means: 'the token `by` lacks the `right`, or lacks it for those keys' },
  operation: { level: 'info', means: 'the token `by` changes the cluster, or copies a shard for a backup' },
  near_cache_delays: {
    level: 'warn',
    means:
      'answers waited `waitedMs` for the near cache of the client at `address`, with `token`; logged again after ten quiet minutes',
  },
  client_held_back: {
    level: 'warn',
    means:
      'the client at `from`, with the token `by`, asks for more than its share; logged again for that token after ten quiet minutes',
  },
  peer_unproved: {
    level: 'warn',
    means: 'a caller claims to be node `name`, but has the certificate of `certificateOf`',
  },
  hangup_ignored: { level: 'info', means: 'SIGHUP was ignored; settings are read only at the start' },
  stopping: { level: 'info', means: 'the node is no longer ready, and hands over its shards' },
  stop_waits: {
    level: 'info',
    means: 'the stop waits up to `atMostMs` for copies of `groups`; another SIGTERM ends the wait',
  },
  stopped: { level: 'info', means: 'the node has stopped cleanly' },
  stop_overdue: { level: 'error', means: 'the stop took too long; the process exits now' },
  start_failed: { level: 'error', means: 'the node cannot start, for `reason`' },
  halted: { level: 'error', means: 'the node can no longer keep its guarantees; the process exits' },
  close_failed: { level: 'error', means: 'something could not be closed cleanly' },
  cluster_formed: { level: 'info', means: 'this node has formed a cluster' },
  cluster_joined: { level: 'info', means: 'this node has joined a cluster' },
  bootstrap_waits: {
    level: 'warn',
    means: 'this node has no cluster yet: it waits for `nodes`, or was given none',
  },
  bootstrap_refused: { level: 'warn', means: 'a node named at the start refuses this one' },
  disk_watch: {
    level: 'warn',
    means: 'a write or sync hangs (`handOver`, `stepDown`), or works again (`well`)',
  },
  leader_stuck: {
    level: 'warn',
    means: 'the proposals of this leader do not commit; another node should lead',
  },
  stepped_down: {
    level: 'warn',
    means: 'this node gave up leading, because of its disk or a lack of progress',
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
    means: 'the data of a replica cannot be trusted, and is never used again',
  },
  snapshot_installed: { level: 'info', means: 'a replica caught up from a snapshot' },
  snapshot_failed: { level: 'warn', means: 'a snapshot could not be sent; it is retried' },
  copy_failed: { level: 'warn', means: 'copying a shard for a backup failed; the backup retries' },
  snapshot_given_up: { level: 'warn', means: 'the receiver of a snapshot was silent for too long' },
  snapshot_refused: { level: 'warn', means: 'a received snapshot was not installed' },
  stray_rows_damaged: { level: 'warn', means: 'rows that belong to no replica are unreadable' },
  scrubbed: { level: 'debug', means: 'the whole state store was read, and is intact' },
  slot_move_waits: {
    level: 'warn',
    means: 'slots cannot move here: the log clocks of the two shards differ by `differMs`',
  },
  slots_moved: { level: 'info', means: 'slots have arrived; none was blocked for longer than `pauseMs`' },
  slots_given_back: { level: 'warn', means: 'incoming slots stay with their old shard, for `reason`' },
  slots_wait: { level: 'warn', means: 'a recovered shard does not know its slots yet, for `reason`' },
  slots_recovered: { level: 'info', means: 'a recovered shard serves these slots again' },
  slots_lost: { level: 'error', means: 'no copy of the slots `which` is left; they are served again, empty' },
  flight_recorded: { level: 'warn', means: 'a flight recording was written to `path`' },
  flight_recording_failed: { level: 'warn', means: 'a flight recording could not be written' },
  labels_refused: { level: 'warn', means: 'the cluster refuses the labels of this node, for `reason`' },
  copies_share_machine: {
    level: 'warn',
    means:
      'after a move, the `nodes` of one `machine` each have a copy of shard `group`; run `quorate doctor`',
  },
  address_unknown: { level: 'warn', means: 'the node listens on all addresses, and has none to advertise' },
  peers_not_found: {
    level: 'warn',
    means: 'members were not reached at the addresses in `tried`; logged once, the search continues',
  },
  peer_found: { level: 'info', means: 'a peer answers at another address than the map says' },
  peer_lost: { level: 'warn', means: 'a peer connection has ended; the node reconnects' },
  peer_silent: { level: 'warn', means: 'a peer was silent for too long, and is disconnected' },
  peer_refused: { level: 'warn', means: 'a peer refuses this node' },
  peer_refused_here: { level: 'warn', means: 'this node refuses a peer' },
  peer_fault: { level: 'warn', means: 'a peer sent an impossible message; it is ignored and disconnected' },
  peer_bad_frame: {
    level: 'warn',
    means: 'a caller at the peer port speaks another protocol; it is ignored and disconnected',
  },
  peer_bad_report: { level: 'warn', means: 'a peer sent an impossible report about its shards' },
  peer_unexpected_frame: { level: 'warn', means: 'a peer sent a frame that does not belong there' },
}

export function levelOf(code: string): LogLevel {
  return Object.hasOwn(eventCodes, code) ? (eventCodes[code]?.level ?? 'info') : 'info'
}
