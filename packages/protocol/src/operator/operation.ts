// What operators ask of a cluster, and what they are told: JSON documents, for people and programs alike. Fields are only added.
import type { GroupId } from '../identity.ts'
import type { AccessToken } from './access-token.ts'
import type { Copies, Labels, LeaderPolicy } from './cluster-plan.ts'

/** A request to the node that leads the meta group. Any node passes it on. Nodes go by their names. */
export type Operation =
  /** Asks how the cluster is and what will move. With `change`: what would move after it; nothing is changed. */
  | {
      readonly do: 'view'
      readonly change?: PlanChange
      /**
       * Somebody only wants to look, so that a node answers also if it takes no change from him. Before a change a client asks without this, and so
       * finds a node that takes it.
       */
      readonly onlyLooks?: true
    }
  /** Changes the plan. With `basis`, of an earlier view: only if nothing that the view was made of has changed since. */
  | { readonly do: 'change'; readonly change: PlanChange; readonly basis?: string }
  /** Removes a node that hosts no shard, for good. */
  | {
      readonly do: 'remove'
      readonly node: string
      /** Also with replicas that it hosts: it never comes back. Refused while it is heard. */
      readonly lost?: boolean
    }
  /** Hands the leadership of a shard to a node; without `to`, to the one that holds most of its log. */
  | { readonly do: 'transfer'; readonly group: GroupId; readonly to?: string }
  /** Asks the leader of a shard what another `maxBytes` of the cluster would do to it. */
  | { readonly do: 'forecast'; readonly group: GroupId; readonly maxBytes: number }

/** A change of the cluster, for `cache.admin.plan` and `cache.admin.apply`. Settings that you omit stay as they are. */
export interface PlanChange {
  /** Copies of each shard. */
  readonly copies?: Copies
  /** True starts no new moves; running moves finish. */
  readonly paused?: boolean
  /** How many shards may move at the same time. */
  readonly movesAtOnce?: number
  /** Limit on the snapshot bytes that a node sends; 0 is no limit. */
  readonly bytesPerSecond?: number
  /** `together` puts the leaders on one node, `even` spreads them, and `auto` spreads them only under load. */
  readonly leaders?: LeaderPolicy
  /** Bytes that the cluster keeps; 0 = no limit. */
  readonly maxBytes?: number
  /** Names of nodes to empty. */
  readonly drain?: readonly string[]
  /** Names of drained nodes that may host replicas again. */
  readonly undrain?: readonly string[]
  /** For each node the labels to set; null removes one. */
  readonly labels?: Readonly<Record<string, Readonly<Record<string, string | null>>>>
  /**
   * Moves of shards to the named nodes. The list replaces all moves that were ordered before. An empty list also undoes the running ones
   * where still possible: slots stay where they are, no shard is opened, and empty shards are retired.
   */
  readonly moves?: readonly { readonly group: GroupId; readonly nodes: readonly string[] }[]
  /** Adds, removes, splits, merges or weights shards, or moves slots. */
  readonly shards?: ShardChange
  /** Longest time for which a slot may stand still while it moves, ms. */
  readonly maxPauseMs?: number
  /** Raises the cluster's feature level, which cannot be undone. Nodes do this automatically when a client first needs a feature. */
  readonly level?: number
  /** The same as the level `transactions`, as nodes of 02fa112 ask for it. */
  readonly transactions?: true
  /** Tokens to add, and names of tokens to revoke. Revoking happens first, so one change can replace a token. */
  readonly tokens?: { readonly add?: readonly AccessToken[]; readonly revoke?: readonly string[] }
}

/** What shall become of shards and slots. Each change begins from where slots are to be by those before it. */
export type ShardChange =
  /** Opens shards, each with the share of slots that its weight gives it; 1 without one. */
  | { readonly do: 'add'; readonly count?: number; readonly weight?: number }
  /** Spreads the slots of a shard over all others, and retires it. */
  | { readonly do: 'remove'; readonly shard: GroupId }
  /** Gives half of a shard's slots to a new one. */
  | { readonly do: 'split'; readonly shard: GroupId }
  /** Gives all slots of a shard to another one, and retires it. */
  | { readonly do: 'merge'; readonly shard: GroupId; readonly into: GroupId }
  /** Brings a shard to the share that this weight gives it beside the others. */
  | { readonly do: 'weight'; readonly shard: GroupId; readonly weight: number }
  /** Moves so many slots of one shard to another, or these slots, wherever they are. */
  | { readonly do: 'move'; readonly from: GroupId; readonly to: GroupId; readonly slots: number }
  | {
      readonly do: 'move'
      readonly from?: undefined
      readonly to: GroupId
      readonly slots: readonly number[]
    }

export type OperationAnswer =
  /** `view`: the cluster as it is now; null after a `transfer`, which another node carries out. */
  | { readonly ok: true; readonly view: ClusterView | null; readonly forecast?: LimitForecast }
  | { readonly ok: false; readonly code: OperationRefusal; readonly message: string }

export type OperationRefusal =
  /** The request has a mistake; the message says which. */
  | 'BAD_REQUEST'
  | 'UNKNOWN_NODE'
  | 'UNKNOWN_SHARD'
  /** The cluster is not as it was when the plan was made. */
  | 'STALE'
  /** Nothing was done as it would be unsafe; the message says why. */
  | 'UNSAFE'
  /** Some nodes run a version that does not know this. */
  | 'MIXED_VERSIONS'
  /** Administration is not open on this port. */
  | 'NOT_ALLOWED'
  /** Nobody leads the meta group now, or it did not answer in time. `unknown`: the change may still happen. */
  | 'NO_LEADER'
  | 'UNKNOWN'
  | 'OVERLOADED'

/** What another `maxBytes` does to a shard, or to all of them. */
export interface LimitForecast {
  /** The smallest limit that has room for the entries with `evict: false`. */
  readonly maxBytesLeast: number
  /** Estimate of the bytes to evict. */
  readonly bytes: number
  /** The number of entries of average size in `bytes`. Many more are evicted if the least recently used ones are small. */
  readonly entries: number
  /** Estimate of how long the evictions take, for entries of average size. */
  readonly ms: number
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
  /** Limit on the snapshots that a node sends; 0 is no limit. */
  readonly bytesPerSecond: number
  /** Where leaders go: `auto`, `even` or `together`. */
  readonly leaders?: LeaderPolicy
  /** Size above which the cluster evicts; 0 is no limit. */
  readonly maxBytes?: number
  /** Only for a change of `maxBytes`. */
  readonly forecast?: LimitForecast
  /** How long a node may be silent before others replace it; 0: replicas move only when ordered. */
  readonly replaceAfterMs: number
  /** Every member. */
  readonly nodes: readonly NodeView[]
  /** Running moves of replicas. */
  readonly underWay: readonly MoveView[]
  /** Planned moves, in order. */
  readonly next: readonly MoveView[]
  /** Useful moves that wait for your order, because `replaceAfterMs` is 0. */
  readonly possible: readonly MoveView[]
  /** Why no planned move can start, or null. */
  readonly waits: string | null
  /** Why the caller may not change the cluster. Such a caller gets no `tokens`. */
  readonly onlyLooks?: string
  /** Without their secrets. */
  readonly tokens?: readonly TokenView[]
  /** Present once shards or slots have been changed, and in the plan for such a change. */
  readonly slots?: SlotsView
}

export type TokenView = Pick<AccessToken, 'name' | 'rights' | 'prefixes'>

/** Shards and their slots, now and after what was asked for. */
export interface SlotsView {
  readonly shards: readonly ShardAllocation[]
  readonly underWay: readonly SlotMoveView[]
  /** Slots still to move. */
  readonly left: number
  /** Slots of the same change that have moved. */
  readonly done: number
  /** The fewest slots that must move to give each shard its share. */
  readonly least: number
  /** The smallest and the largest planned share of a shard; 1 matches its weight exactly. */
  readonly spread: readonly [number, number]
  readonly maxPauseMs: number
  /** Why no slot can move, or null. */
  readonly waits: string | null
}

export interface ShardAllocation {
  readonly shard: GroupId
  /** `open`; `planned`: not open yet; `leaving`: retired some time after its last slot has moved. */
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
  /** True if the remaining slots stay in the source shard. */
  readonly back: boolean
}

/** One node in a `ClusterView`. */
export interface NodeView {
  /** The node's `--id`. */
  readonly name: string
  /** Identity of the data directory. */
  readonly dirId: string
  /**
   * `up`; `full`: low on disk space; `unfit`: its disk hangs or is damaged; `silent`; `lost`: silent for so long that others replace it;
   * `leaving`: being removed.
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
}

/** A running or planned move of a shard's replicas. */
export interface MoveView {
  /** Number of the shard. */
  readonly group: GroupId
  /** The nodes that will host the shard. */
  readonly nodes: readonly string[]
  /** Empty if the move started before the answering node became leader. */
  readonly coming: readonly string[]
  /** The nodes that lose their replica. */
  readonly going: readonly string[]
  /** `lost`, `condemned`, `copies`, `drain`, `labels`, `balance`, `ordered` or `unknown`. */
  readonly why: MoveReason
  /** Id of a running move. */
  readonly change?: number
  /** True if a running move is being undone. */
  readonly cancelled?: boolean
}

/**
 * Why a shard moves.
 *
 * - `lost`, `condemned`: a copy is gone or damaged.
 * - `copies`: the shard has too few or too many copies.
 * - `drain`: a node is being emptied.
 * - `labels`: copies share a zone or host, and need not.
 * - `balance`: a node hosts more than its share.
 * - `ordered`: an operator asked for the move.
 * - `unknown`: the answering node does not know the reason.
 */
export type MoveReason =
  | 'lost'
  | 'condemned'
  | 'copies'
  | 'drain'
  | 'labels'
  | 'balance'
  | 'ordered'
  | 'unknown'
