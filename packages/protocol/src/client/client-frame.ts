import type { Answer, ReadSection } from '../command/command.ts'
import type { CopyAnswer, ShardCopyRequest } from './copy.ts'
import type { ErrorCode } from '../errors/errors.ts'
import type { ClusterId, GroupId, SessionId } from '../identity.ts'
import type { LockAnswersFrame, LockRequestsFrame } from '../command/lock.ts'
import type { NearFrame, NearGrant, NearNotice, NearRead } from './near.ts'
import type { ProgramSection } from '../command/program.ts'
import type { ScanSection } from '../scan/scan.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { WatchNotice, WatchRequest } from './watch.ts'
import type { OverloadReason } from '../errors/overload.ts'

/** From client to node. The first frame must be `hello`, or the node closes the connection. */
export type ClientFrame =
  | {
      readonly type: 'hello'
      readonly protocolMin: number
      readonly protocolMax: number
      readonly clusterId: ClusterId | null
      readonly features: number
    }
  /** The requests of one event loop turn, for any groups of this node. */
  | {
      readonly type: 'requests'
      readonly mapEpoch: number
      readonly requests: readonly ClientRequest[]
      /** Near cache hits that no `renew` reports, at least 1. Used only for metrics. */
      readonly nearReads?: number
    }
  | { readonly type: 'status'; readonly requestId: number }
  /** Asks for the samples of the node's `NodeHistory` from the number `first` on. Requires protocol version 3. */
  | { readonly type: 'history'; readonly requestId: number; readonly first: number }
  /** A membership change. A node executes it only if started with `--allow-test-admin`. */
  | { readonly type: 'admin'; readonly requestId: number; readonly request: AdminRequest }
  | OperateFrame
  /** Proves that the client owns these sessions. Sent before their first writes to a node that announced `FEATURE_TOKENS`. */
  | { readonly type: 'claims'; readonly grants: readonly SessionGrant[] }
  /** Requires a node with `FEATURE_READ_CORRECTIONS`. It has no reply. */
  | ({ readonly type: 'readCorrection' } & ReadCorrection)
  /** Says that the connection serves a port of this node. Requires a node with `FEATURE_NODE_LINKS`. It has no reply. */
  | { readonly type: 'nodeLink'; readonly node: string }
  | LockRequestsFrame
  | CopyFrame
  | NearFrame
  | WatchRequest

/** How the application's hits and misses differ from those that nodes and near caches count. Used only for metrics. */
export interface ReadCorrection {
  /** Counted hits that found an invalidated entry, repeated a read of one `getOrSet`, or read tag state from a near cache. */
  readonly falseHits: number
  /** Counted misses that repeated a read of one `getOrSet`. */
  readonly falseMisses: number
  /** Misses at keys that had an entry: an invalidated value, or a placeholder. */
  readonly unseenMisses: number
}

/** Proves to any node that a session was opened with the token of this connection. */
export interface SessionGrant {
  readonly session: SessionId
  /** 32 lower-case hex digits. */
  readonly seal: string
}

/** An `Operation` as JSON. Only for a node that announced `FEATURE_CLUSTER_PLAN`. Answered by one `operated` frame. */
export interface OperateFrame {
  readonly type: 'operate'
  readonly requestId: number
  readonly json: string
}

/** Requires a node with `FEATURE_COPIES`. Answered by one `copied` frame. */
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
  /** Assigns the group to these nodes. */
  | { readonly action: 'assign'; readonly group: GroupId; readonly nodes: readonly string[] }
  /** Cancels the group's pending change with this id. */
  | { readonly action: 'cancel'; readonly group: GroupId; readonly change: number }
  /** Removes a node that hosts no shards. */
  | { readonly action: 'remove'; readonly node: string }

/** `requestId` is unique per connection. Each request gets exactly one reply. */
export type ClientRequest =
  /** `section` holds encoded commands, `openSession` or `closeSession`: it is validated, then copied unchanged into the log. */
  | {
      readonly type: 'write'
      readonly requestId: number
      readonly group: GroupId
      readonly section: Uint8Array
    }
  /**
   * A linearizable read, unless `how` is set. Send `how` only to a node that announced `FEATURE_RELAXED_READS`, because other nodes reject
   * the frame as malformed.
   */
  | {
      readonly type: 'read'
      readonly requestId: number
      readonly section: ReadSection
      readonly how?: RelaxedRead
      readonly near?: NearRead
      /** Asks for `valueHeaderOf` each value. Requires a node with `FEATURE_HEADER_READS`, and excludes `near`. */
      readonly isHeaderRead?: true
      readonly remainingMs?: RemainingMs
    }
  /** Requires a node with `FEATURE_SCANS`. Answered by one `page`, or as `section.returns` asks. */
  | {
      readonly type: 'scan'
      readonly requestId: number
      readonly section: ScanSection
      readonly remainingMs?: RemainingMs
    }
  /** Requires a node with `FEATURE_PROGRAMS`. Gets one answer. */
  | {
      readonly type: 'program'
      readonly requestId: number
      readonly section: ProgramSection
      readonly remainingMs?: RemainingMs
    }

/**
 * How long the sender of a read still waits for the answer, in whole ms. Requires a node with `FEATURE_READ_DEADLINES`. A write never has
 * it, because its `notAfter` decides in the log.
 */
type RemainingMs = number | undefined

/**
 * - `lease` is linearizable, but skips the read round while the leader has a lease.
 * - `stale` reads any replica's applied state. `maxAge` is in ms (0 to 2^53 - 1, may be fractional), or null for any age.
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
  /** Sent before the related refusals, and only to a client that announced `FEATURE_SLOT_MOVES`. */
  | { readonly type: 'hints'; readonly hints: readonly SlotHint[] }
  /** Sent before the answers that open these sessions, and only to a client with a token. */
  | { readonly type: 'grants'; readonly grants: readonly SessionGrant[] }
  /** The node's status document as JSON text. */
  | { readonly type: 'status'; readonly requestId: number; readonly json: string }
  | LockAnswersFrame
  | OperatedFrame
  | CopiedFrame
  | WatchNotice
  /** `change` is the accepted change's id, or null if refused (see `reason`). */
  | {
      readonly type: 'admin'
      readonly requestId: number
      readonly change: number | null
      readonly reason: string
    }

/** The new owner of slots that a shard refused to serve. The client's map may lag by a second. */
export interface SlotHint {
  /** The shard that refused. */
  readonly from: GroupId
  /** The shard that owns the slots, or is about to. */
  readonly to: GroupId
  /** A client address for shard `to`, which may be missing from the client's map. */
  readonly leader: string | null
  readonly slots: readonly number[]
}

export type ClientReply =
  /**
   * Answers in the order of the section's commands or keys.
   * - `leaderTime`: the leader's log clock, used to compute `notAfter`. For a stale read, it may be a follower's.
   * - `age` (stale reads only): the data's maximum age in ms when the request arrived, or null if unknown.
   */
  | {
      readonly type: 'answers'
      readonly requestId: number
      readonly leaderTime: number
      readonly answers: readonly Answer[]
      readonly age?: number | null
      /** Permission to cache the answers, if the read requested it. Never set for stale reads. */
      readonly grant?: NearGrant
    }
  /** The section never entered a log: no part of it has or will have an effect. `leader` is a hint: a client address or null. */
  | {
      readonly type: 'refused'
      readonly requestId: number
      readonly code: ErrorCode
      readonly reason?: OverloadReason
      readonly leader: string | null
      /** The leader's log clock, if it refused because of `notAfter`. */
      readonly leaderTime?: number
    }
  /** The section may still take effect: leadership was lost after the append. */
  | {
      readonly type: 'open'
      readonly requestId: number
      readonly code: ErrorCode
      readonly leader: string | null
    }
