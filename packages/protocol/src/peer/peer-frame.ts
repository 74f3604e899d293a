import type { Configuration, Message } from '@quorate/raft'
import type { ClusterId, DirId, GroupId } from '../identity.ts'
import type { SlotMove } from '../operator/slot-move.ts'
import type { BusFrame } from '../pubsub/bus-message.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { SlotAnswer, SlotRequest } from './slot-request.ts'

/**
 * The three connections of a peer link: `control` for small, urgent frames, `append` for log entries, and `bulk` for snapshots and pub/sub.
 * peer/channel.ts assigns frames to channels.
 */
export type Channel = 'control' | 'append' | 'bulk'

/** How busy a node and its machine are. */
export interface NodeUtilization {
  /** The percentage of time that the node's event loop is busy. */
  readonly busyPercent: number
  /** The idle CPU capacity of the node's machine; 150 means one and a half cores. */
  readonly freeCpuPercent: number
  /**
   * The work of the shards that the node leads, in reads per second; a write counts as several reads. Null if the node has no current
   * measurement.
   */
  readonly work?: number | null
}

/**
 * Peer links are one-way: each node opens three connections to every other node, and sends only on the connections that it opened. The
 * accepting side responds once per connection with `welcome` or `unwelcome`, and afterwards only with `progress` and
 * `readRoundAnswer`. Every frame on a link is attributed to the (dirId, boot, link) in the link's hellos.
 */
export type PeerFrame =
  | PeerHello
  /**
   * `sent` is the number of bytes that the dialling side has sent on this connection before this frame. The peer responds with `progress`.
   */
  | { readonly type: 'probe'; readonly sent: number }
  /**
   * How many bytes the receiver has received and finished processing on this connection. On the append connection, `done` means synced to
   * the receiver's log. The sender keeps at most `limits.appendCreditBytes` in flight (sent but not done).
   */
  | { readonly type: 'progress'; readonly received: number; readonly done: number }
  | {
      readonly type: 'welcome'
      readonly dirId: DirId
      readonly boot: number
      readonly clusterId: ClusterId | null
      readonly protocol: number
      readonly mapEpoch: number
    }
  | { readonly type: 'unwelcome'; readonly code: PeerRefusal; readonly message: string }
  /** The Raft messages of all groups, in order, batched into one frame per connection and event loop turn. */
  | { readonly type: 'messages'; readonly messages: readonly GroupMessage[] }
  | PairHeartbeat
  | HeartbeatAnswer
  | ReadRound
  | ReadRoundAnswer
  /** The sender's shard map, sent if the receiver's epoch is older. */
  | { readonly type: 'map'; readonly map: ShardMap }
  /** A new node's request to join the cluster, sent to a member. The member responds with `map` once the node has been added. */
  | {
      readonly type: 'join'
      readonly name: string
      readonly dirId: DirId
      readonly peerAddress: string
      readonly clientAddress: string
    }
  | SnapshotFrame
  | BusFrame
  | {
      readonly type: 'stateHash'
      readonly group: GroupId
      readonly from: number
      readonly index: number
      readonly hash: string
    }
  /**
   * Sent in response to a message from replica `to` if that replica is missing from the sender's committed configuration. If the replica
   * was added before `configurationIndex`, the index of that configuration, it can conclude that it was removed (docs/internals/node.md,
   * "Heartbeats").
   */
  | {
      readonly type: 'excluded'
      readonly group: GroupId
      readonly to: number
      readonly configurationIndex: number
    }
  /** A report from a group's leader to the meta group's leader, as an encoded meta command. */
  | { readonly type: 'metaReport'; readonly command: Uint8Array }
  /** How many shards the sender leads, and how busy it is. */
  | { readonly type: 'load'; readonly leads: number; readonly time: NodeUtilization | null }
  /** An address hint: the sender can reach this member at an address that differs from the sender's map. */
  | { readonly type: 'addressHint'; readonly dirId: DirId; readonly peerAddress: string }
  /** The cluster plan, sent by the meta group's leader. `epoch` is the meta log index of its last change. */
  | { readonly type: 'plan'; readonly epoch: number; readonly text: string }
  /** An operator request, forwarded to the responsible leader. The response is one `operated` frame, which may be lost. */
  | { readonly type: 'operate'; readonly requestId: number; readonly json: string }
  | { readonly type: 'operated'; readonly requestId: number; readonly json: string }
  /**
   * A failure report to the meta group's leader: the groups whose replica on the sender is quarantined, and the members that the sender has
   * lost contact with. It is repeated until both lists are empty.
   */
  | {
      readonly type: 'findings'
      readonly quarantined: readonly GroupId[]
      readonly silent: readonly DirId[]
    }
  /**
   * How long each unreachable node has been silent, in ms. While there are such nodes, the meta group's leader sends this to the group's
   * other members once a second.
   */
  | { readonly type: 'silences'; readonly silences: readonly (readonly [node: DirId, ms: number])[] }
  /** The slot moves in progress, sent by the meta group's leader. `epoch` is the meta log index of their last change. */
  | { readonly type: 'slotMoves'; readonly epoch: number; readonly moves: readonly SlotMove[] }
  /** A request from the leader of a move's target shard to a node of the source shard. The response is one `slotAnswer`, which may be lost. */
  | {
      readonly type: 'slotRequest'
      readonly requestId: number
      readonly group: GroupId
      readonly request: SlotRequest
    }
  | { readonly type: 'slotAnswer'; readonly requestId: number; readonly answer: SlotAnswer }
  | SpaceReport

/** The sender's disk space, for the members of the meta group. */
export interface SpaceReport {
  readonly type: 'space'
  readonly freeBytes: number
  readonly reserveBytes: number
  /** The size of the entries in each of the sender's replicas. */
  readonly sizes: readonly (readonly [group: GroupId, bytes: number])[]
  /** The replicas that decline entries, and for how long they have done so. */
  readonly declining: readonly (readonly [group: GroupId, ms: number])[]
}

/** One run of a node on a data directory: its boot number, its random run id and its `recoveredLog`. */
export type RunRecord = readonly [boot: number, life: number, recoveredLog: number]

export interface PeerHello {
  readonly type: 'hello'
  readonly protocolMin: number
  readonly protocolMax: number
  readonly features: number
  /** Null if the node does not belong to a cluster yet. */
  readonly clusterId: ClusterId | null
  readonly dirId: DirId
  readonly boot: number
  readonly name: string
  readonly peerAddress: string
  readonly clientAddress: string
  /** The intended receiver; null if the sender does not know its id yet. */
  readonly to: DirId | null
  readonly mapEpoch: number
  /** A random id chosen at process start. Two run ids with the same boot number reveal that the data directory was copied. */
  readonly runId: number
  /** Earlier runs on this data directory, newest first, at most `limits.earlierRuns`. */
  readonly earlierRuns: readonly RunRecord[]
  /**
   * The log position that the sender recovered at startup. If an earlier boot reported a higher position to a peer, the directory is an old
   * copy.
   */
  readonly recoveredLog: number
  readonly channel: Channel
  /** The link's number within this boot. All three connections of a link send the same number, and each new link uses a higher one. */
  readonly link: number
}

/**
 * - `RESTORED`: the connecting node's data directory is an old copy. The refusing node has seen this dirId with a higher boot number, a run
 *   id that the connecting node does not know, or a longer synced log.
 * - `REMOVED`: the data directory was removed from the cluster.
 */
export type PeerRefusal =
  | 'WRONG_CLUSTER'
  | 'WRONG_NODE'
  | 'RESTORED'
  | 'BANNED'
  | 'REMOVED'
  | 'PROTOCOL_VERSION'
  | 'BAD_FRAME'

export interface GroupMessage {
  readonly group: GroupId
  /** The incarnations (replica ids) of the sender and receiver. A message addressed to another incarnation is ignored. */
  readonly from: number
  readonly to: number
  readonly message: Message
  /** For `appendRequest`: one encoded payload per entry, in order; otherwise empty. */
  readonly payloads: readonly EntryPayload[]
}

/** The content of a log entry, which the node manages. The Raft core sees only `EntryMeta`. */
export interface EntryPayload {
  readonly type: 'noop' | 'commands' | 'configuration'
  /** The entry's timestamp on the log clock, in ms. */
  readonly stamp: number
  /** Sections (commands), an encoded configuration, or nothing (noop). */
  readonly payload: Uint8Array
}

/** One heartbeat from a node to a peer, which covers all their groups (docs/internals/node.md, "Heartbeats"). */
export interface PairHeartbeat {
  readonly type: 'heartbeat'
  readonly setNumber: number
  /** The heartbeat's sequence number, unique per pair of nodes and boot. */
  readonly sequence: number
  /** The latest heartbeat sequence received from the peer during its current boot, or 0 if none. */
  readonly answers: number
  readonly answersBoot: number
  /**
   * The position up to which the sender's log is synced. It never decreases, even across restarts, so peers use it to detect an old copy of
   * the directory.
   */
  readonly syncedLog: number
  /** The age of the oldest quorum confirmation among the groups that the sender leads, in ms. */
  readonly confirmedAge: number
  readonly wallMs: number
  /** The answer is not urgent, so the receiver may piggyback it on its own next heartbeat by setting `confirms`. */
  readonly allowsDelayedAck: boolean
  /**
   * True if this heartbeat also serves as the delayed ack for the peer's heartbeat number `answers`. Such an ack implies that the sender is
   * eligible to lead, and confirms the peer's leadership of every group.
   */
  readonly confirms: boolean
  /** The sender is idle, so its next heartbeat may take up to `idleHeartbeatMs`. */
  readonly idle: boolean
  /** All groups that the sender leads, present when `setNumber` is new to the receiver. */
  readonly ledSet: readonly LedGroup[] | null
  /** Commit indexes (capped by the receiver's matchIndex) that changed since the last heartbeat; all of them after a reconnect. */
  readonly commits: readonly {
    readonly group: GroupId
    readonly commitIndex: number
    readonly capped: boolean
  }[]
}

export interface LedGroup {
  readonly group: GroupId
  readonly term: number
  /** The incarnations of leader and receiver in this group. */
  readonly leader: number
  readonly receiver: number
}

/**
 * A node's own report of whether it can lead.
 *
 * - `unfit`: the node's disk hangs or is damaged.
 * - `full`: the node is low on disk space, but has no other known problem.
 * - `stopping`: the node is healthy, but exits as soon as it is no longer needed.
 */
export type LeaderEligibility = 'fit' | 'unfit' | 'full' | 'stopping'

export interface HeartbeatAnswer {
  readonly type: 'heartbeatAnswer'
  /** Echoes the boot number from the hello of the node that sent the heartbeat. */
  readonly boot: number
  readonly setNumber: number
  readonly sequence: number
  readonly wallMs: number
  readonly eligibility: LeaderEligibility
  /**
   * This is no value of `eligibility`, because the sender's replicas are sound:
   * they count for every quorum, and must not be replaced.
   */
  readonly hasExpiredCertificate?: true
  /** The groups in the heartbeat's `ledSet` whose leadership this answer does not confirm. */
  readonly exceptions: readonly GroupId[]
}

/**
 * Asks whether the receiver still follows every group in the sender's led set. Unlike a heartbeat, it changes nothing at the receiver, so it
 * neither postpones an election nor grants a lease.
 */
export interface ReadRound {
  readonly type: 'readRound'
  readonly round: number
  readonly setNumber: number
}

export interface ReadRoundAnswer {
  readonly type: 'readRoundAnswer'
  readonly round: number
  readonly setNumber: number
  /** False if the receiver does not know the set, or if a heartbeat's answer would list an exception. */
  readonly confirms: boolean
}

/** Several chunks may be in flight. The sender chooses how many, up to the number that the receiver buffers (see `limits`). */
export type SnapshotFrame =
  | {
      readonly type: 'snapshotChunk'
      readonly group: GroupId
      readonly from: number
      readonly to: number
      readonly term: number
      readonly snapshot: SnapshotIdentity
      readonly chunk: number
      readonly last: boolean
      readonly rows: readonly SnapshotRow[]
    }
  | {
      readonly type: 'snapshotAnswer'
      readonly group: GroupId
      readonly from: number
      readonly to: number
      readonly snapshot: string
      /** The next chunk that the receiver needs; it has stored all earlier chunks. 0 if it does not know this snapshot. */
      readonly nextChunk: number
      /** `more` means that the transfer is still in progress, which includes installing the last chunk. */
      readonly outcome: 'more' | 'installed' | 'refused'
    }

export interface SnapshotIdentity {
  /** Unique per sender and boot. */
  readonly id: string
  readonly index: number
  readonly term: number
  readonly configuration: Configuration
  readonly configurationIndex: number
  /** The state machine's metadata (clock, lastVersion, hash, ...), opaque to this package. */
  readonly machine: Uint8Array
  readonly rowCount: number
}

export interface SnapshotRow {
  readonly kind: number
  readonly slot: number
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The crc32 of kind, slot, key and value. The receiver verifies it before staging the row. */
  readonly checksum: number
}
