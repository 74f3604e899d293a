import type { Configuration, Message } from '@quorate/raft'
import type { ClusterId, DirId, GroupId } from './identity.ts'
import type { SlotMove } from './operator/slot-move.ts'
import type { BusFrame } from './pubsub/bus-message.ts'
import type { ShardMap } from './shard-map.ts'
import type { SlotAnswer, SlotRequest } from './slot-request.ts'

/**
 * The three connections of a link: one for what is small and urgent, one for log entries, one for snapshots and pub/sub. peer/channel.ts says which
 * frame travels on which.
 */
export type Channel = 'control' | 'append' | 'bulk'

/** How busy a node and its machine are. */
export interface NodeUtilization {
  /** Share of time in which the event loop of its process has work. */
  readonly busyPercent: number
  /** CPUs of its machine that nobody needs: 150 = one and a half. */
  readonly freeCpuPercent: number
}

/**
 * Peer links are one-way: each node dials every other, three times, and sends on the connections that it dialled. The accepting side
 * answers `welcome` or `unwelcome` once for each connection, and then only `progress`, about that connection. Every frame of a link
 * belongs to the sender's (dirId, boot, link) of its hellos.
 */
export type PeerFrame =
  | PeerHello
  /** The bytes of frames that the dialling side has sent on this connection before this frame; answered by `progress`. */
  | { readonly type: 'probe'; readonly sent: number }
  /**
   * How many of those bytes have arrived, and how many are done: on the append connection, the writes that they caused are synced in the
   * receiver's log. The sender keeps at most `limits.appendCreditBytes` sent and not done.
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
  /** One frame per connection and turn: messages of every group, in order. */
  | { readonly type: 'messages'; readonly messages: readonly GroupMessage[] }
  | PairHeartbeat
  | HeartbeatAnswer
  /** The sender's shard map, sent if the receiver's epoch is older. */
  | { readonly type: 'map'; readonly map: ShardMap }
  /** A node that is in no map asks a member to be added; the member answers with `map` once it is. */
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
   * For the node of a replica `to` that spoke to a peer whose committed configuration, at `configurationIndex`, lacks it. If that index
   * is above the one at which the replica was added, the replica was removed (docs/internals/node.md, "Heartbeats").
   */
  | {
      readonly type: 'excluded'
      readonly group: GroupId
      readonly to: number
      readonly configurationIndex: number
    }
  /** A report of a group's leader to the meta group: an encoded meta command, for the leader of the meta group. */
  | { readonly type: 'metaReport'; readonly command: Uint8Array }
  /** How many shards the sender leads, and how busy it is. */
  | { readonly type: 'load'; readonly leads: number; readonly time: NodeUtilization | null }
  /** Only nodes of 66dfe779 send this, about their lightest client. Later nodes ignore it. */
  | { readonly type: 'demand'; readonly least: number }
  /** The sender reaches a member at this address, which is not the one in the sender's map. */
  | { readonly type: 'addressHint'; readonly dirId: DirId; readonly peerAddress: string }
  /** The plan, from the leader of the meta group; `epoch` is the index in the meta log that changed it last. This and all below only for
   * peers that told `FEATURE_CLUSTER_PLAN`. */
  | { readonly type: 'plan'; readonly epoch: number; readonly text: string }
  /** An operation that this node passes on to the one that decides. Answered by one `operated`, which may be lost. */
  | { readonly type: 'operate'; readonly requestId: number; readonly json: string }
  | { readonly type: 'operated'; readonly requestId: number; readonly json: string }
  /** For the leader of the meta group: groups whose replica on the sender is condemned, and members that the sender does not hear. Repeated
   * while there are any. */
  | {
      readonly type: 'findings'
      readonly quarantined: readonly GroupId[]
      readonly silent: readonly DirId[]
    }
  /** For how long nodes have been silent, ms: from the leader of the meta group to its other members, once a second while there are any. Only for
   * peers that told `FEATURE_SILENCES`. */
  | { readonly type: 'silences'; readonly silences: readonly (readonly [node: DirId, ms: number])[] }
  /** Open moves of slots, from the leader of the meta group; `epoch` is the index in the meta log that changed them last. Only for peers
   * that told `FEATURE_SLOT_MOVES`. */
  | { readonly type: 'slotMoves'; readonly epoch: number; readonly moves: readonly SlotMove[] }
  /** The leader of a move's target asks a node of the source. Answered by one `slotAnswer`, which may be lost. Both only for peers that told
   * `FEATURE_SLOT_MOVES`. */
  | {
      readonly type: 'slotRequest'
      readonly requestId: number
      readonly group: GroupId
      readonly request: SlotRequest
    }
  | { readonly type: 'slotAnswer'; readonly requestId: number; readonly answer: SlotAnswer }

/** One process that used a data directory: its boot number, a number that it drew, and its `recoveredLog`. */
export type RunRecord = readonly [boot: number, life: number, recoveredLog: number]

export interface PeerHello {
  readonly type: 'hello'
  readonly protocolMin: number
  readonly protocolMax: number
  readonly features: number
  /** Null for a blank node. */
  readonly clusterId: ClusterId | null
  readonly dirId: DirId
  readonly boot: number
  readonly name: string
  readonly peerAddress: string
  readonly clientAddress: string
  /** The node that the sender means to reach; null while it does not know the id. */
  readonly to: DirId | null
  readonly mapEpoch: number
  /** Drawn when the process began: two processes with one boot number run from two copies of a directory. */
  readonly runId: number
  /** Earlier processes of this directory, newest first, at most `limits.earlierRuns`. */
  readonly earlierRuns: readonly RunRecord[]
  /** How far the sender's log could be read at its start. If a peer was told more in an earlier boot, the directory is an old copy. */
  readonly recoveredLog: number
  readonly channel: Channel
  /** Counts the links of a boot: the three connections of one link name the same number, a later link a higher one. */
  readonly link: number
}

/**
 * RESTORED: the receiver has met this dirId with a higher boot number, in a life that this one does not know of, or with a log synced
 * further: the directory is an old copy.
 * REMOVED: this directory was removed from the cluster.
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
  /** Incarnations of sender and receiver. A message for another incarnation changes nothing. */
  readonly from: number
  readonly to: number
  readonly message: Message
  /** For `appendRequest`: one encoded payload per entry, in order; otherwise empty. */
  readonly payloads: readonly EntryPayload[]
}

/** The host's part of a log entry; the core's part is `EntryMeta`. */
export interface EntryPayload {
  readonly type: 'noop' | 'commands' | 'configuration'
  /** Log clock stamp, ms. */
  readonly stamp: number
  /** Sections (commands), an encoded configuration, or nothing (noop). */
  readonly payload: Uint8Array
}

/** See docs/internals/node.md, "Heartbeats". */
export interface PairHeartbeat {
  readonly type: 'heartbeat'
  readonly setNumber: number
  /** The number of the heartbeat: per pair and boot, never used twice. */
  readonly sequence: number
  /** The newest sequence heard from the receiver in its present boot; 0 = none. */
  readonly answers: number
  readonly answersBoot: number
  /** How far the sender's log is synced: it never goes back, not even over boots. Peers detect an old copy of the directory by it. */
  readonly syncedLog: number
  /** Milliseconds since a quorum confirmed the group for which that is longest ago, of those that the sender leads. */
  readonly confirmedAge: number
  readonly wallMs: number
  /** Nobody waits for the answer: it may come as `confirms` in the receiver's next heartbeat. */
  readonly allowsDelayedAck: boolean
  /** This heartbeat also answers the patient heartbeat `answers`: from a fit node, without exceptions. */
  readonly confirms: boolean
  /** Nothing happens at the sender: its next heartbeat may take `idleHeartbeatMs`. */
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
 * What a node says of itself. Only a `fit` node is asked to take over leadership. `stopping`: it ends as soon as nobody needs it, and is well until
 * then; said only to peers that told `FEATURE_STOPPING_NODES`, others hear `fit`. `unfit`: its disk hangs or is damaged. `full`: short of space, and otherwise well as far as known; said only to peers that told `FEATURE_FULL_DISKS`, others hear `unfit`.
 */
export type LeaderEligibility = 'fit' | 'unfit' | 'full' | 'stopping'

export interface HeartbeatAnswer {
  readonly type: 'heartbeatAnswer'
  /** The boot number in the hello of the heartbeat's sender. */
  readonly boot: number
  readonly setNumber: number
  readonly sequence: number
  readonly wallMs: number
  readonly eligibility: LeaderEligibility
  /** Groups of the set that this answer does not confirm. */
  readonly exceptions: readonly GroupId[]
}

/** Several chunks may be on their way; the sender chooses how many, within what the receiver buffers (`limits`). */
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
      /** The first chunk that the receiver has not stored; it has all before it. 0: it does not know this snapshot. */
      readonly nextChunk: number
      /** `more`: the receiver is at work, also while the last chunk is being installed. */
      readonly outcome: 'more' | 'installed' | 'refused'
    }

export interface SnapshotIdentity {
  /** Unique per sender and boot. */
  readonly id: string
  readonly index: number
  readonly term: number
  readonly configuration: Configuration
  readonly configurationIndex: number
  /** The state machine's head (clock, lastVersion, hash, ...), opaque here. */
  readonly machine: Uint8Array
  readonly rowCount: number
}

export interface SnapshotRow {
  readonly kind: number
  readonly slot: number
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** crc32 over kind, slot, key, value: checked before staging. */
  readonly checksum: number
}
