// Operator requests and their responses. They are JSON documents, read by both people and programs, so fields may be added but never
// removed.
import type { GroupId } from '../identity.ts'
import type { AccessToken } from './access-token.ts'
import type { Copies, Labels, LeaderPolicy } from './cluster-plan.ts'
import type { RedisSettings } from './redis-settings.ts'

/** A request to the meta group's leader. Any node forwards it. Nodes are identified by name. */
export type Operation =
  /** Returns the cluster's state and planned moves. With `change`, previews the resulting moves without applying it. */
  | {
      readonly do: 'view'
      readonly change?: PlanChange
      /**
       * Marks the query as read-only, so a node answers it even if this caller may not make changes there. A client that is about to make a
       * change omits the flag, so that the query finds a node that will accept the change.
       */
      readonly onlyLooks?: true
    }
  /** Changes the plan. If `basis` from an earlier view is given, the change applies only if that view is still current. */
  | { readonly do: 'change'; readonly change: PlanChange; readonly basis?: string }
  /** Permanently removes a node that hosts no shard. */
  | {
      readonly do: 'remove'
      readonly node: string
      /** Declares the node permanently lost, and removes it even if it hosts replicas. Refused while the node is reachable. */
      readonly lost?: boolean
    }
  /** Transfers a shard's leadership to the node `to`, or by default to the most up-to-date replica. */
  | { readonly do: 'transfer'; readonly group: GroupId; readonly to?: string }
  /** Queries a shard's leader for the effect of a new cluster-wide `maxBytes` on its shard. `withSlots` also asks for its `content`. */
  | { readonly do: 'forecast'; readonly group: GroupId; readonly maxBytes: number; readonly withSlots?: true }

/** A cluster change, for `cache.admin.plan` and `cache.admin.apply`. Settings that you omit stay as they are. */
export interface PlanChange {
  /** Copies of each shard. */
  readonly copies?: Copies
  /** If true, no new moves start; running moves finish. */
  readonly paused?: boolean
  /** How many shards may move at the same time. */
  readonly movesAtOnce?: number
  /** Limit on the snapshot bytes that a node sends; 0 means no limit. */
  readonly bytesPerSecond?: number
  /** `together` puts the leaders on one node, `even` spreads them, and `auto` spreads them only under load. */
  readonly leaders?: LeaderPolicy
  /** Nodes with all these labels, such as `{ zone: 'a' }`, lead whenever they can. Some node must have them. Null ends the preference. */
  readonly preferLeaders?: Labels | null
  /** The cluster's size limit; 0 means no limit. */
  readonly maxBytes?: number
  /** Names of nodes to empty. */
  readonly drain?: readonly string[]
  /** Names of drained nodes that may host replicas again. */
  readonly undrain?: readonly string[]
  /** The labels to set on each node; null removes a label. */
  readonly labels?: Readonly<Record<string, Readonly<Record<string, string | null>>>>
  /**
   * Moves shards to the named nodes, replacing all previously requested moves. An empty list also undoes running moves where still
   * possible: slots stay in place, no shard is created, and empty shards are retired.
   */
  readonly moves?: readonly { readonly group: GroupId; readonly nodes: readonly string[] }[]
  /** Adds, removes, splits, merges or weights shards, or moves slots. */
  readonly shards?: ShardChange
  /** How long a slot may be unavailable while it moves, in ms. */
  readonly maxPauseMs?: number
  /** Raises the cluster's feature level, which cannot be undone. The cluster does so by itself once every node has run a new release for 24 hours. */
  readonly level?: number
  /** If true, the cluster does not finalize an upgrade by itself. The hold ends with the next raise of `level`, or with false. */
  readonly holdUpgrade?: boolean
  /** Has no effect of its own, because every cluster supports transactions. */
  readonly transactions?: true
  /** Tokens to add, and names of tokens to revoke. Revoking happens first, so one change can replace a token. */
  readonly tokens?: { readonly add?: readonly AccessToken[]; readonly revoke?: readonly string[] }
  /** Settings of the Redis port. A database that `policies` omits keeps its policy. `standalone` can only be set to true, which moves no key. */
  readonly redis?: Partial<RedisSettings>
}

/** A change to shards or slots. Each change builds on the slot assignment planned by earlier changes. */
export type ShardChange =
  /** Creates shards. Each gets slots in proportion to its `weight`, which defaults to 1. */
  | { readonly do: 'add'; readonly count?: number; readonly weight?: number }
  /** Spreads a shard's slots over all other shards, then retires it. */
  | { readonly do: 'remove'; readonly shard: GroupId }
  /** Moves half of a shard's slots to a new shard. */
  | { readonly do: 'split'; readonly shard: GroupId }
  /** Moves all slots of `shard` to `into`, then retires `shard`. */
  | { readonly do: 'merge'; readonly shard: GroupId; readonly into: GroupId }
  /** Sets a shard's relative weight, and moves slots to match. */
  | { readonly do: 'weight'; readonly shard: GroupId; readonly weight: number }
  /** Moves either a number of slots from one shard, or specific slots from any shard. */
  | { readonly do: 'move'; readonly from: GroupId; readonly to: GroupId; readonly slots: number }
  | {
      readonly do: 'move'
      readonly from?: undefined
      readonly to: GroupId
      readonly slots: readonly number[]
    }

export type OperationAnswer =
  /** `view` is the cluster's current state. It is null after a `transfer`, which another node executes. */
  | {
      readonly ok: true
      readonly view: ClusterView | null
      readonly forecast?: LimitForecast
      readonly content?: ShardContent
    }
  | { readonly ok: false; readonly code: OperationRefusal; readonly message: string }

export type OperationRefusal =
  /** The request is invalid; the message has the details. */
  | 'BAD_REQUEST'
  | 'UNKNOWN_NODE'
  | 'UNKNOWN_SHARD'
  /** The cluster has changed since the plan was computed. */
  | 'STALE'
  /** The operation would be unsafe, so nothing was done. The message explains why. */
  | 'UNSAFE'
  /** Some nodes are too old to support the operation. */
  | 'MIXED_VERSIONS'
  /** Admin operations are not allowed on this port. */
  | 'NOT_ALLOWED'
  /** The meta group has no leader, or the leader timed out. After `UNKNOWN`, the change may still take effect. */
  | 'NO_LEADER'
  | 'UNKNOWN'
  | 'OVERLOADED'

/** The number and size of a shard's entries. */
export interface ShardContent {
  readonly keys: number
  readonly bytes: number
  /** Omits empty slots. */
  readonly slots: readonly SlotSize[]
}

/** The bytes of a slot that count against its shard's quota. */
export interface SlotSize {
  /** From 0 to 16,383. */
  readonly slot: number
  /** Leaves out the Redis databases 16 to 31. */
  readonly bytes: number
}

/**
 * The effect of a new `maxBytes`, or of slot moves, on one or all shards. If the cache has the policy `noeviction`, nothing is evicted, and
 * `bytes` is what has to be deleted before all shards accept new data.
 */
export interface LimitForecast {
  /** The smallest limit that still fits the entries with `evict: false`. */
  readonly maxBytesLeast: number
  /** Estimate of the bytes to evict. */
  readonly bytes: number
  /** Estimate of the entries to evict, assuming average size. Many more are evicted if the least used are small. */
  readonly entries: number
  /** Estimate of how long the evictions take, for entries of average size. */
  readonly ms: number
  /** With slot moves: estimate of the bytes to evict if the slots move in the worst order. At least `bytes`. */
  readonly peakBytes?: number
  /** The shards that gave no sizes in time, and that the estimates leave out. */
  readonly unknownShards?: readonly GroupId[]
}

/** The settings, nodes and moves of a cluster. A node of an older version omits newer fields. */
export interface ClusterView {
  /** Fingerprint of the state that a plan depends on. */
  readonly basis: string
  /** The node that answered, which leads the meta group. */
  readonly decidedBy: string
  /** Copies of each shard. */
  readonly copies: Copies
  /** True while no new moves start. */
  readonly paused: boolean
  /** How many shards may move at once. */
  readonly movesAtOnce: number
  /** Rate limit on a node's outgoing snapshots; 0 means none. */
  readonly bytesPerSecond: number
  /** Leader placement: `auto`, `even` or `together`. */
  readonly leaders?: LeaderPolicy
  /** The labels of the nodes that should lead. Absent if no node is preferred. */
  readonly preferLeaders?: Labels
  /** Size above which the cluster evicts; 0 means no limit. */
  readonly maxBytes?: number
  /** Present when `maxBytes` changes, and in a preview of slot moves under a size limit. */
  readonly forecast?: LimitForecast
  /** How long a node may be unreachable before it is replaced; if 0, replicas move only on request. */
  readonly replaceAfterMs: number
  /** All member nodes. */
  readonly nodes: readonly NodeView[]
  /** Replica moves in progress. */
  readonly underWay: readonly MoveView[]
  /** Planned moves, in order. */
  readonly next: readonly MoveView[]
  /** Suggested moves that you must start yourself, because `replaceAfterMs` is 0. */
  readonly possible: readonly MoveView[]
  /** Why no planned move can start, or null. */
  readonly waits: string | null
  /** Present while further moves wait for these nodes, which have joined or last been ready within ten seconds. */
  readonly awaitedNodes?: readonly string[]
  /** Why the caller may not change the cluster. Such a caller gets no `tokens`. */
  readonly onlyLooks?: string
  /** The tokens, without their secrets. */
  readonly tokens?: readonly TokenView[]
  /** Present if shards or slots were ever changed, or if the view previews such a change. */
  readonly slots?: SlotsView
  /** The settings of the Redis port. Absent while all have their defaults. */
  readonly redis?: RedisSettings
}

export type TokenView = Pick<AccessToken, 'name' | 'rights' | 'prefixes'>

/** The current and planned assignment of slots to shards. */
export interface SlotsView {
  readonly shards: readonly ShardAllocation[]
  readonly underWay: readonly SlotMoveView[]
  /** Slots still to move. */
  readonly left: number
  /** Slots that this change has moved so far. */
  readonly done: number
  /** The fewest slots that must move to match the shards' weights. */
  readonly least: number
  /** The lowest and highest ratio of a shard's planned slots to its weighted quota; 1 is exact. */
  readonly spread: readonly [number, number]
  readonly maxPauseMs: number
  /** Why no slot can move, or null. */
  readonly waits: string | null
}

export interface ShardAllocation {
  readonly shard: GroupId
  /** `open`: in use; `planned`: not created yet; `leaving`: retired some time after its last slot has moved. */
  readonly state: 'open' | 'planned' | 'leaving'
  readonly weight: number
  readonly slots: number
  readonly slotsPlanned: number
}

export interface SlotMoveView {
  readonly move: number
  readonly from: GroupId
  readonly to: GroupId
  /** Slots still to move. */
  readonly left: number
  /** True if the move is being undone, so the remaining slots stay in the source. */
  readonly back: boolean
  /** Size of the entries in all slots of this move, including the slots that have moved. Present together with `copiedBytes`. */
  readonly bytes?: number
  /** The part of `bytes` that the target has received. Absent if a shard's leader did not answer in time. */
  readonly copiedBytes?: number
}

/** One node in a `ClusterView`. */
export interface NodeView {
  /** The node's `--id`. */
  readonly name: string
  /** Identity of the data directory. */
  readonly dirId: string
  /**
   * `up`, `full` (low on disk space), `unfit` (disk hangs or is damaged), `silent` (unreachable), `lost` (unreachable long enough to be
   * replaced) or `leaving` (being removed).
   */
  readonly state: 'up' | 'full' | 'unfit' | 'silent' | 'lost' | 'leaving'
  /** True if the node is kept empty. */
  readonly drained: boolean
  /** For example `zone` and `host`. */
  readonly labels: Labels
  /** The label `host`, or else the host of the peer address; null for loopback. */
  readonly machine?: string | null
  /** How many shards the node hosts. */
  readonly replicas: number
  /** True if it hosts the meta group. */
  readonly hostsMeta: boolean
  /** Present if the planner leaves out moves to this node, unless the node is in `awaitedNodes`. */
  readonly skipped?: {
    /**
     * `space` (too little is free), `unreachable`, `unfit` (disk hangs or is damaged), `not-ready` (starting, stopping or busy) or
     * `too-few-nodes` (a single copy grows only to three).
     */
    readonly why: 'space' | 'unreachable' | 'unfit' | 'not-ready' | 'too-few-nodes'
    /** With `space`: the free bytes that the node last reported. */
    readonly freeBytes?: number
    /** With `space`: the free bytes that the node needs to receive its whole share. */
    readonly neededBytes?: number
  }
}

/** A running or planned move of a shard's replicas. */
export interface MoveView {
  /** The shard's id. */
  readonly group: GroupId
  /** The nodes that will host the shard. */
  readonly nodes: readonly string[]
  /** The nodes that gain a replica. */
  readonly coming: readonly string[]
  /** The nodes that lose their replica. */
  readonly going: readonly string[]
  /** `lost`, `condemned`, `full`, `copies`, `drain`, `labels`, `balance`, `ordered` or `unknown`. */
  readonly why: MoveReason
  /** Id of a running move. */
  readonly change?: number
  /** True if a running move is being undone. */
  readonly cancelled?: boolean
  /** The bytes that a running move copies: the shard's current size for each node in `coming`. Present together with `copiedBytes`. */
  readonly bytes?: number
  /**
   * Estimate of the part of `bytes` that the new replicas have received. It falls if a copy starts again. Absent if the shard's leader did
   * not answer in time.
   */
  readonly copiedBytes?: number
}

/**
 * Why a shard moves.
 *
 * - `lost`, `condemned`: a copy is lost or damaged.
 * - `full`: a copy has no space for entries.
 * - `copies`: the shard has too few or too many copies.
 * - `drain`: a node is being emptied.
 * - `labels`: copies needlessly share a zone or host.
 * - `balance`: a node hosts too many replicas.
 * - `ordered`: an operator requested the move.
 * - `unknown`: the reason of a running move is gone, because its order was withdrawn or the fault is over.
 */
export type MoveReason =
  | 'lost'
  | 'condemned'
  | 'full'
  | 'copies'
  | 'drain'
  | 'labels'
  | 'balance'
  | 'ordered'
  | 'unknown'
