// The document that the page polls for: the state of the cluster, and its last minutes.
import type { CacheActivity, CacheTotals, DiskOverview } from '@quorate/inspection/browser'
import type { ClusterHistory, NodeFigures } from './history.ts'

export interface ClusterOverview {
  /** Minimum delay before the page polls again. */
  readonly askAgainMs: number
  /** The findings of `quorate doctor`, the worst first. */
  readonly findings: readonly FindingOverview[]
  /** Number of checks performed, or 0 if no node could be queried. */
  readonly checks: number
  /** The number of shards (excluding the meta group), and how many have a serving leader or no slots yet. Both are 0 if no node could be queried. */
  readonly shards: number
  readonly servedShards: number
  /** Sorted by name. */
  readonly nodes: readonly NodeOverview[]
  /** Null if no shard has a reachable copy. It leaves out the shards of `placement` whose `keys` are unknown. */
  readonly totals: CacheTotals | null
  /** The last second of `history`; null if it is unknown. */
  readonly activity: CacheActivity | null
  readonly history: ClusterHistory
  /** The shards in the order of their numbers, without the meta group. */
  readonly placement: readonly ShardOverview[]
  /** Null unless replicas are left to move, or if the viewer may not read the plan. */
  readonly replicaMoves: ReplicaMovesOverview | null
  /** Null unless slots are left to move. */
  readonly slotMoves: SlotMovesOverview | null
  /** Whether the server shows keys and their values to this viewer. */
  readonly showsKeys: boolean
  /** The name of the node that serves the page; absent from `quorate dev`. */
  readonly servedBy?: string
  /** Present only with `quorate dev`, which lets the page start and kill nodes. */
  readonly demo?: DemoOverview
}

export interface ShardOverview {
  readonly shard: number
  readonly leader: string | null
  /** Like `keys` and `bytes`, null if the shard has no reachable copy. */
  readonly term: number | null
  readonly slots: number
  /** The slots that the shard will own when all moves have ended. */
  readonly slotsPlanned: number
  readonly keys: number | null
  readonly bytes: number | null
  readonly copies: readonly CopyOverview[]
}

export interface CopyOverview {
  readonly node: string
  /** `down` if the copy is unreachable, stopped, quarantined or not yet created. */
  readonly role: 'leader' | 'follower' | 'learner' | 'down'
  /** Committed log entries that the copy has yet to apply; null if it is down, or the shard has no leader. */
  readonly lag: number | null
}

export interface MoveOverview {
  readonly isRollingBack: boolean
  /** Null if the plan cannot be read, or a shard's leader has not reported the progress. */
  readonly copy: { readonly bytes: number; readonly copiedBytes: number } | null
}

export interface ReplicaMoveOverview extends MoveOverview {
  /** 0 is the meta group. */
  readonly shard: number
  /** The nodes that gain a replica, and those that lose one. */
  readonly coming: readonly string[]
  readonly going: readonly string[]
  /** The reason, as `quorate rebalance status` gives it. */
  readonly why: string
}

export interface ReplicaMovesOverview {
  readonly running: readonly ReplicaMoveOverview[]
  /** The number of moves that have not started. */
  readonly planned: number
  /** Why no planned move can start, or null. */
  readonly waits: string | null
}

export interface SlotMovesOverview {
  readonly left: number
  /** Null if the viewer may not read the plan. `left` then covers only the running moves. */
  readonly done: number | null
  readonly moves: readonly (MoveOverview & { readonly from: number; readonly to: number })[]
  /** Why no slot can move, or null. */
  readonly waits: string | null
}

export interface FindingOverview {
  /** The name of the check, as in `quorate doctor`. */
  readonly check: string
  readonly level: 'wrong' | 'advice'
  /** Present if the finding is about one node. */
  readonly node?: string
  readonly what: string
  readonly means: string
  readonly do: string
}

/** A number is null if the node did not report it. */
export interface NodeOverview extends NodeFigures {
  readonly name: string
  readonly zone?: string | null
  /** Null for a node on loopback without the label `host`. */
  readonly machine?: string | null
  /** True if the plan prefers the node as a leader. Absent without a preference. */
  readonly isPreferred?: boolean
  /** `serving` if all is well. */
  readonly state: string
  /** As in `quorate nodes`. Absent unless an operator has drained the node. */
  readonly drain?: 'draining' | 'drained'
  /** Number of shards that the node leads, excluding the meta group. */
  readonly leads: number | null
  /** True if the node runs without `--http`, and so reports no events, clients or hot keys. */
  readonly lacksOperatorPort?: boolean
  readonly isDiskFull: boolean
  /** True if `quorate doctor` asks for more space, which it does before the disk is full. */
  readonly isDiskShort?: boolean
  /** Absent if the node did not report its disk. */
  readonly disk?: DiskOverview
  /** The memory limit of the node's container, or null if there is none. */
  readonly memoryBytesMax: number | null
}

export interface DemoOverview {
  readonly processes: readonly ProcessOverview[]
  readonly load: LoadOverview
}

export interface ProcessOverview {
  readonly name: string
  /** The action that the page may trigger, or null for a node that was started manually. */
  readonly order: 'kill' | 'start' | null
  /** How the process ended, and where its log is. Absent unless it has exited without an action of the page. */
  readonly exit?: string
}

/** The demo load that the page can switch on. Its counters are reset each time it is switched on. */
export interface LoadOverview {
  readonly isOn: boolean
  readonly done: number
  readonly failed: number
  /** Age of the oldest operation in flight. */
  readonly waitingMs: number
}
