// Every event that a node logs, with its level and its meaning. The codes are stable; docs/operations/troubleshooting.md lists them.
import type { LogLevel } from './log-options.ts'

export interface EventCode {
  readonly level: LogLevel
  readonly means: string
}

export const eventCodes: Readonly<Record<string, EventCode>> = {
  thread_pool_small: {
    level: 'warn',
    means: 'the pool of threads was there before `quorate` could size it: `set` this in the environment',
  },
  memory_short: {
    level: 'warn',
    means:
      'the container or machine has `limitBytes` of memory, and a node needs `neededBytes` at least: the system may kill it under load',
  },
  listening: {
    level: 'info',
    means: 'both ports are open, the log has been read; the addresses that others are told',
  },
  http_listening: { level: 'info', means: 'the port for operators is open' },
  redis_listening: { level: 'info', means: 'the port for Redis clients is open' },
  redis_door_fault: { level: 'error', means: 'a command of a Redis client has met a fault of its door' },
  redis_command_missing: {
    level: 'info',
    means: 'a Redis client asked for `command`, which there is not; told once of each',
  },
  connections_full: {
    level: 'warn',
    means:
      'more connections than the limit of open files has room for: the oldest that said nothing are closed, else the new ones',
  },
  origin_refused: {
    level: 'warn',
    means: 'a web page of `origin` tried to connect; told once of each. `--allow-origin` lets it in',
  },
  host_refused: {
    level: 'warn',
    means: 'the port for operators was asked for as `host`; told once of each. `--allow-host` adds names',
  },
  certificate_expires: {
    level: 'warn',
    means: 'the certificate between `between` ends in `daysLeft` days; told every day',
  },
  authority_expires: {
    level: 'warn',
    means: 'the authority of the certificate between `between` ends in `daysLeft` days; told every day',
  },
  certificate_unfit: {
    level: 'warn',
    means:
      'others will not believe the certificate between `between`, for `reason`; told at the start and every day',
  },
  certificate_taken: { level: 'info', means: 'new files of a certificate hold from now on' },
  certificate_refused: {
    level: 'warn',
    means: 'new files of a certificate do not fit, as `reason` says; the ones from before are used on',
  },
  handshake_refused: {
    level: 'warn',
    means: 'TLS with somebody at `from` failed, for `reason`; told once of each',
  },
  admin_token_not_written: {
    level: 'warn',
    means: 'the data directory has no `admin-token`, so that nobody can administer with it',
  },
  access_refused: { level: 'warn', means: 'somebody was not let in, or not any more; `reason` says why' },
  right_refused: {
    level: 'warn',
    means: 'the token `by` does not give the `right` to what was asked for, or not for those keys',
  },
  operation: {
    level: 'info',
    means: 'somebody changes the cluster, or copies a shard for a backup; `by` is the name of his token',
  },
  peer_unproved: {
    level: 'warn',
    means: 'a caller says to be the node `name`, and has the certificate of `certificateOf`',
  },
  hangup_ignored: {
    level: 'info',
    means: 'SIGHUP came; it changes nothing, as settings are read at the start',
  },
  stopping: { level: 'info', means: 'asked to stop: not ready from now on, leaders are handed over' },
  stop_waits: {
    level: 'info',
    means:
      'this node waits before it stops, as copies of these `groups` are on their way to other nodes, and are needed once it is gone. It stops when they have come, or after `atMostMs`; another SIGTERM ends the wait',
  },
  stopped: { level: 'info', means: 'all is closed in order' },
  stop_overdue: { level: 'error', means: 'the stop has not ended in time; the process ends now' },
  start_failed: { level: 'error', means: 'the node cannot start; `reason` and its code' },
  halted: { level: 'error', means: 'a promise cannot be kept any more; the process ends' },
  close_failed: { level: 'error', means: 'something could not be closed in order' },
  cluster_formed: { level: 'info', means: 'this node has formed a cluster' },
  cluster_joined: { level: 'info', means: 'this node belongs to a cluster now' },
  bootstrap_waits: {
    level: 'warn',
    means: 'this node belongs to no cluster yet: it waits for `nodes`, or was told of none',
  },
  bootstrap_refused: { level: 'warn', means: 'a node named at the start wants nothing to do with this one' },
  disk_watch: {
    level: 'warn',
    means: 'a write or sync does not end (`handOver`, `stepDown`), or does again (`well`)',
  },
  leader_stuck: { level: 'warn', means: 'what this leader proposes does not commit; another one shall lead' },
  stepped_down: { level: 'warn', means: 'leads the shard no more, because of its disk or of no progress' },
  leads: { level: 'info', means: 'leads the shard now, in `term`' },
  leads_no_more: { level: 'info', means: 'another node may lead the shard now' },
  led_elsewhere: { level: 'debug', means: 'the node `leader` leads the shard now, in `term`' },
  replica_created: { level: 'info', means: 'hosts a shard now' },
  replica_removed: { level: 'info', means: 'hosts the shard no more; its data is gone' },
  replica_stopped: { level: 'error', means: 'a shard here cannot go on until the node starts again' },
  replica_condemned: {
    level: 'error',
    means: 'what the disk holds of a shard cannot be believed; it is replaced or removed, never used',
  },
  snapshot_installed: { level: 'info', means: 'a shard was caught up by a snapshot' },
  snapshot_failed: { level: 'warn', means: 'a snapshot could not be sent; it is tried again' },
  copy_failed: {
    level: 'warn',
    means: 'a copy of a shard for a backup has failed; the backup begins it anew',
  },
  snapshot_given_up: { level: 'warn', means: 'the receiver of a snapshot was silent for too long' },
  snapshot_refused: { level: 'warn', means: 'a snapshot that arrived was not installed' },
  stray_rows_damaged: { level: 'warn', means: 'rows that belong to no replica could not be read' },
  scrubbed: { level: 'debug', means: 'everything in the state store was read once and is sound' },
  slot_move_waits: {
    level: 'warn',
    means: 'slots do not move to a shard here, as the log clocks of both shards differ by `differMs`',
  },
  slots_moved: {
    level: 'info',
    means: 'slots have come to a shard here; none of them stood still for longer than `pauseMs`',
  },
  slots_given_back: {
    level: 'warn',
    means: 'slots that were on their way here stay where they were; `reason` says why',
  },
  slots_wait: {
    level: 'warn',
    means: 'a recovered shard cannot be told yet which slots are its own; `reason` says why',
  },
  slots_recovered: { level: 'info', means: 'after a recovery a shard serves these slots again' },
  slots_lost: {
    level: 'error',
    means: 'no copy is left of what was in the slots `which` of a shard; they are served again, and empty',
  },
  flight_recorded: { level: 'warn', means: 'a flight recording of a replica was written; its path' },
  flight_recording_failed: { level: 'warn', means: 'a flight recording could not be written' },
  labels_refused: {
    level: 'warn',
    means: 'the cluster does not take the labels in the settings of this node; `reason` says why',
  },
  address_unknown: {
    level: 'warn',
    means:
      'this node listens on every address of its machine, and nobody said which one others are to be told',
  },
  peers_not_found: {
    level: 'warn',
    means:
      'members of the cluster were not reached at the addresses in `tried`; told once, the search goes on',
  },
  peer_found: { level: 'info', means: 'a peer answers at another address than the map says' },
  peer_lost: { level: 'warn', means: 'the connection to a peer has ended; it is dialled again' },
  peer_silent: { level: 'warn', means: 'a peer has said nothing for too long; its connection is cut' },
  peer_refused: { level: 'warn', means: 'a peer does not talk to this node' },
  peer_refused_here: { level: 'warn', means: 'this node does not talk to a peer' },
  peer_fault: { level: 'warn', means: 'a peer said what no correct one says; nothing of it counts' },
  peer_bad_frame: { level: 'warn', means: 'somebody at the peer port speaks something else' },
  peer_bad_report: { level: 'warn', means: 'what a peer reported of its shards cannot be' },
  peer_unexpected_frame: { level: 'warn', means: 'a peer sent a frame that has no place there' },
}

export function levelOf(code: string): LogLevel {
  return Object.hasOwn(eventCodes, code) ? (eventCodes[code]?.level ?? 'info') : 'info'
}
