import type { Answer, ReadSection, SessionId } from './command.ts'
import type { CopyAnswer, ShardCopyRequest } from './copy.ts'
import type { ErrorCode } from './errors.ts'
import type { ClusterId, GroupId } from './identity.ts'
import type { LockAnswersFrame, LockRequestsFrame } from './lock.ts'
import type { NearFrame, NearGrant, NearNotice, NearRead } from './near.ts'
import type { ScanSection } from './scan.ts'
import type { ShardMap } from './shard-map.ts'
import type { WatchNotice, WatchRequest } from './watch.ts'
import type { OverloadReason } from './overload.ts'

/** From client to node. The first frame of a connection is `hello`; after any other the node closes it. */
export type ClientFrame =
  | {
      readonly type: 'hello'
      readonly protocolMin: number
      readonly protocolMax: number
      readonly clusterId: ClusterId | null
      readonly features: number
    }
  /** One frame per turn, with requests for any groups of this node. */
  | { readonly type: 'requests'; readonly mapEpoch: number; readonly requests: readonly ClientRequest[] }
  | { readonly type: 'status'; readonly requestId: number }
  /** A change of members. A node carries it out only if it was started with `--allow-test-admin`. */
  | { readonly type: 'admin'; readonly requestId: number; readonly request: AdminRequest }
  | OperateFrame
  /** What the client was given with its sessions. A node that announced `FEATURE_TOKENS` gets them ahead of the first writes in them. */
  | { readonly type: 'claims'; readonly grants: readonly SessionGrant[] }
  | LockRequestsFrame
  | CopyFrame
  | NearFrame
  | WatchRequest

/** Proves to any node that a session was opened with the token of this connection. */
export interface SessionGrant {
  readonly session: SessionId
  /** 32 lower-case hex digits. */
  readonly seal: string
}

/** An operation, as the JSON text of an `Operation`. Only for a node that announced `FEATURE_CLUSTER_PLAN`. Answered by one `operated`. */
export interface OperateFrame {
  readonly type: 'operate'
  readonly requestId: number
  readonly json: string
}

/** Only for a node that announced `FEATURE_COPIES`. Answered by one `copied`. */
export interface CopyFrame {
  readonly type: 'copy'
  readonly requestId: number
  readonly request: ShardCopyRequest
}

export interface CopiedFrame {
  readonly type: 'copied'
  readonly requestId: number
  readonly answer: CopyAnswer
}

/** The JSON text of an `OperationAnswer`. */
export interface OperatedFrame {
  readonly type: 'operated'
  readonly requestId: number
  readonly json: string
}

export type AdminRequest =
  /** Lets the named nodes host the group. */
  | { readonly action: 'assign'; readonly group: GroupId; readonly nodes: readonly string[] }
  /** Undoes the group's open change with this id. */
  | { readonly action: 'cancel'; readonly group: GroupId; readonly change: number }
  /** Lets a node without shards leave the cluster. */
  | { readonly action: 'remove'; readonly node: string }

/** `requestId` is unique per connection, and answered exactly once. */
export type ClientRequest =
  /** `section` holds encoded commands, `openSession` or `closeSession`: it is validated, then copied unchanged into the log. */
  | {
      readonly type: 'write'
      readonly requestId: number
      readonly group: GroupId
      readonly section: Uint8Array
    }
  /**
   * A linearizable read, unless `how` says otherwise. `how` may only go to a node that announced `FEATURE_RELAXED_READS`: any other node
   * takes the frame for a bad one.
   */
  | {
      readonly type: 'read'
      readonly requestId: number
      readonly section: ReadSection
      readonly how?: RelaxedRead
      readonly near?: NearRead
    }
  /** Only for a node that announced `FEATURE_SCANS`. Answered by one `page`. */
  | { readonly type: 'scan'; readonly requestId: number; readonly section: ScanSection }

/**
 * `lease`: linearizable as well, and without a round while the leader has a lease. `stale`: any replica answers from what it has applied.
 * `maxAge` in ms, 0 to 2^53 - 1, may have a fraction; null allows any age.
 */
export type RelaxedRead =
  | { readonly consistency: 'lease' }
  | { readonly consistency: 'stale'; readonly maxAge: number | null }

/** From node to client. */
export type ServerFrame =
  | {
      readonly type: 'welcome'
      readonly protocol: number
      readonly clusterId: ClusterId
      readonly node: string
      readonly boot: number
      readonly features: number
      readonly map: ShardMap
    }
  /** Refuses the connection, which the node then closes. */
  | { readonly type: 'unwelcome'; readonly code: ErrorCode; readonly message: string }
  | {
      readonly type: 'replies'
      readonly mapEpoch: number
      readonly replies: readonly (ClientReply | NearNotice)[]
    }
  /** Sent when the client needs a newer map (docs/internals/shards.md, "The map at the clients"). */
  | { readonly type: 'map'; readonly map: ShardMap }
  /** Travels ahead of the refusals that it belongs to, and only to a client that announced `FEATURE_SLOT_MOVES`. */
  | { readonly type: 'hints'; readonly hints: readonly SlotHint[] }
  /** Travels ahead of the answers that open these sessions, and only to a client with a token. */
  | { readonly type: 'grants'; readonly grants: readonly SessionGrant[] }
  /** The node's status document as JSON text. */
  | { readonly type: 'status'; readonly requestId: number; readonly json: string }
  | LockAnswersFrame
  | OperatedFrame
  | CopiedFrame
  | WatchNotice
  /** `change` is the id of the accepted change; null if it was refused, for `reason`. */
  | {
      readonly type: 'admin'
      readonly requestId: number
      readonly change: number | null
      readonly reason: string
    }

/** Where slots went that a shard has refused to serve. The client's map may not say it for a second. */
export interface SlotHint {
  /** The shard that refused. */
  readonly from: GroupId
  /** The shard that has the slots, or will have them in a moment. */
  readonly to: GroupId
  /** Client address at which that shard is asked: the client's map may lack the shard. */
  readonly leader: string | null
  readonly slots: readonly number[]
}

export type ClientReply =
  /**
   * Answers in the order of the section's commands or keys. `leaderTime` is L at the answer, for `notAfter`. Only answers to stale reads
   * have an `age`: their data was current at most this many ms before the request came; null if that is not known. Their `leaderTime` is no
   * L, as the replica need not lead.
   */
  | {
      readonly type: 'answers'
      readonly requestId: number
      readonly leaderTime: number
      readonly answers: readonly Answer[]
      readonly age?: number | null
      /** Only for a read that asked to remember, and so never beside an `age`. */
      readonly grant?: NearGrant
    }
  /** The section never entered a log: no part of it has or will have an effect. `leader` is a hint: a client address or null. */
  | {
      readonly type: 'refused'
      readonly requestId: number
      readonly code: ErrorCode
      readonly reason?: OverloadReason
      readonly leader: string | null
      /** L at the refusal, if the leader refused because of `notAfter`. */
      readonly leaderTime?: number
    }
  /** The section may still take effect: leadership was lost after the append. */
  | {
      readonly type: 'open'
      readonly requestId: number
      readonly code: ErrorCode
      readonly leader: string | null
    }
