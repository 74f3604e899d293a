// Plans a node's leadership transfers. Leaders are colocated on one node while it has spare capacity, and spread out when it becomes busy.
// If the plan prefers some nodes, leaders return to those nodes first, and are balanced only among nodes that are equally preferred.
import type { DirId, LeaderPolicy, NodeUtilization } from '@quorate/protocol'

/** The load that a node reports for itself. */
export interface NodeLoad {
  /** The number of shards that the node leads. */
  readonly leads: number
  /** Null if the node does not report its utilization. */
  readonly time: NodeUtilization | null
  /** The machine on which the node runs. */
  readonly host: string
}

/** The inputs from which a node plans transfers for the shards that it leads. */
export interface LeaderView {
  readonly self: DirId
  readonly own: NodeLoad
  /** The recently reported load of each other node. A node without a recent report is excluded from transfers. */
  readonly others: ReadonlyMap<DirId, NodeLoad>
  readonly rule: LeaderPolicy
  /** True if this node is drained, and so should lead no shards. */
  readonly isDrained: boolean
  /** Returns true if the plan prefers the node as a leader. Null without a preference. */
  readonly isPreferred: ((node: DirId) => boolean) | null
  /** Returns how many leaderships may be transferred to the node at once. */
  readonly maxTransfersTo: (node: DirId) => number
  /** Called only if there is a candidate node, because finding the successors for a thousand shards is expensive. */
  readonly shards: () => Iterable<LedShard>
  /** The shards that may return to a preferred node now. Like `shards`, it is called only if there is a candidate node. */
  readonly returning: () => Iterable<LedShard>
}

export interface LedShard {
  readonly group: number
  /** True once this node has led the shard for long enough to move it again, which prevents leadership churn. */
  readonly isSettled: boolean
  /** The nodes of the voters that may take over (`successor.ts`). Their loads decide among them. */
  readonly successors: readonly DirId[]
}

/** A batch of leadership transfers to one node. */
export interface PlannedTransfer {
  readonly groups: readonly number[]
  readonly to: DirId
  /** True if the transfer relieves a busy node. Its effect on the load shows only after a delay. */
  readonly shedsLoad: boolean
}

/**
 * The minimum difference in leader counts that triggers a balancing transfer. A difference of one cannot be improved, and one transfer
 * evens out a difference of two. Every transfer lowers the sum of squared counts, so balancing terminates.
 */
const DIFFERENCE_MIN = 2
/**
 * The maximum fraction of all leaderships in one batch of transfers. A cluster with up to 31 shards transfers one at a time, while larger
 * batches keep a thousand shards from taking minutes.
 */
const BATCH_FRACTION = 1 / 16
/** A node at or above this utilization is busy, and transfers leaderships to nodes with spare capacity. */
const BUSY_PERCENT = 80
/** A node has spare capacity if its utilization is at most this, and its machine has at least half a CPU free. */
const SPARE_BUSY_PERCENT_MAX = 40
const SPARE_CPU_PERCENT_MIN = 50
/** Two nodes colocate their leaders if their combined utilization is at most this, which keeps the receiver well below `BUSY_PERCENT`. */
const COLOCATE_BUSY_PERCENT = 50
/**
 * With less free CPU than this, nodes on one machine compete for it. Colocating their leaders is then fastest, because it uses the least
 * CPU.
 */
const SATURATED_FREE_CPU_PERCENT = 20

/** Returns the next batch of leaderships to transfer to one other node; null if no transfer would be an improvement. */
export function planTransfer(view: LeaderView): PlannedTransfer | null {
  const { self, others, isDrained, isPreferred } = view
  if (isDrained) {
    const rank = ([node]: NodeWithLoad): number => (isPreferred?.(node) === true ? 0 : 1)
    const preferredFirst = fewestFirst([...others]).toSorted((one, other) => rank(one) - rank(other))
    return pickTransfer(view, preferredFirst, 'leave')
  }
  if (isPreferred === null) return planBalancing(view)
  const returned = isPreferred(self) ? null : planReturn(view, isPreferred)
  // Balancing never takes a leader from a preferred node to another node, however busy it is, because the leader would return.
  const peers = [...others].filter(([node]) => isPreferred(node) === isPreferred(self))
  return returned ?? planBalancing({ ...view, others: new Map(peers) })
}

/** Chooses the preferred node on which balancing would leave the leaders, so that they need not move twice. */
function planReturn(view: LeaderView, isPreferred: (node: DirId) => boolean): PlannedTransfer | null {
  const { others, rule, returning } = view
  const preferred = [...others].filter(([node]) => isPreferred(node))
  const gathers = rule === 'together' || (rule === 'auto' && !preferred.some(([, load]) => isBusy(load)))
  const candidates = gathers ? mostFirst(preferred) : fewestFirst(preferred)
  return pickTransfer({ ...view, shards: returning }, candidates, 'leave')
}

function planBalancing(view: LeaderView): PlannedTransfer | null {
  const { own, others, rule } = view
  const lessLoaded = fewestFirst([...others]).filter(([, { leads }]) => leads <= own.leads - DIFFERENCE_MIN)
  // Also balance evenly if an older node is present, because it always evens out leaders and would hand back any surplus.
  if (rule === 'even' || [own, ...others.values()].some(({ time }) => time === null))
    return pickTransfer(view, lessLoaded, 'spread')
  const relieving =
    rule === 'auto' && isBusy(own) ? lessLoaded.filter(([, load]) => hasSpareCapacity(load)) : []
  const relief = pickTransfer(view, relieving, 'spread')
  return relief === null
    ? pickTransfer(view, colocationTargets(view), 'colocate')
    : { ...relief, shedsLoad: true }
}

type NodeWithLoad = readonly [node: DirId, load: NodeLoad]

const fewestFirst = (nodes: readonly NodeWithLoad[]): NodeWithLoad[] =>
  nodes.toSorted(([, one], [, other]) => one.leads - other.leads)

const mostFirst = (nodes: readonly NodeWithLoad[]): NodeWithLoad[] =>
  nodes.toSorted((one, other) => (isAhead(one, other) ? -1 : 1))

/** The directory id breaks ties, so that two nodes never transfer to each other. */
const isAhead = (one: NodeWithLoad, [node, { leads }]: NodeWithLoad): boolean =>
  one[1].leads > leads || (one[1].leads === leads && one[0] > node)

/** `leave`: this node should lead none of the shards. */
type Purpose = 'spread' | 'colocate' | 'leave'

/** Picks a batch of shards for the first candidate that is eligible to lead any of them. */
function pickTransfer(
  view: LeaderView,
  candidates: readonly NodeWithLoad[],
  purpose: Purpose,
): PlannedTransfer | null {
  if (candidates.length === 0) return null
  const ranks = new Map(candidates.map(([node], rank) => [node, rank]))
  let best: NodeWithLoad | undefined
  let bestRank = Infinity
  let groups: number[] = []
  for (const { group, isSettled, successors } of view.shards()) {
    if (purpose === 'colocate' && !isSettled) continue
    for (const successor of successors) {
      const rank = ranks.get(successor) ?? Infinity
      if (rank === Infinity || rank > bestRank) continue
      if (rank < bestRank) groups = []
      bestRank = rank
      best = candidates[rank]
      groups.push(group)
    }
  }
  if (best === undefined) return null
  const [to, { leads }] = best
  const limit =
    purpose === 'colocate'
      ? colocationBatchSize(view)
      : purpose === 'leave'
        ? Infinity
        : transferQuota(view, leads)
  const count = Math.max(1, Math.min(limit, maxBatchSize(view), view.maxTransfersTo(to)))
  return { groups: groups.slice(0, count), to, shedsLoad: false }
}

/**
 * Returns how many leaderships to transfer per batch when colocating leaders. Normally this is one, because a transfer takes several
 * seconds to show in the receiver's utilization. There is no limit if one node could handle the whole load, or if the placement ignores
 * utilization.
 */
function colocationBatchSize({ own, others, rule }: LeaderView): number {
  const all = [own, ...others.values()]
  const busy = all.reduce((sum, { time }) => sum + (time?.busyPercent ?? Infinity), 0)
  const isSaturated = all.every(({ host }) => host === own.host) && isCpuSaturated(own)
  return rule === 'together' || isSaturated || busy <= COLOCATE_BUSY_PERCENT ? Infinity : 1
}

const maxBatchSize = (view: LeaderView): number => Math.floor(totalLeaders(view) * BATCH_FRACTION)

const totalLeaders = ({ own, others }: LeaderView): number =>
  [...others.values()].reduce((sum, { leads }) => sum + leads, own.leads)

/**
 * Returns how many leaderships to transfer to a node that has `leads` of them. The receiver must stay below the average, or it would pass
 * them on.
 */
function transferQuota(view: LeaderView, leads: number): number {
  const average = totalLeaders(view) / (view.others.size + 1)
  return Math.floor(Math.min(view.own.leads - average, average - leads) / 2)
}

/** Returns the nodes that should take over this node's leaderships, best first. A target must be ahead of this node. */
function colocationTargets({ self, own, others, rule }: LeaderView): NodeWithLoad[] {
  return mostFirst(
    [...others].filter(
      (other) => isAhead(other, [self, own]) && (rule === 'together' || shouldColocate(own, other[1])),
    ),
  )
}

function shouldColocate(own: NodeLoad, other: NodeLoad): boolean {
  if (own.time === null || other.time === null) return false
  return (
    (own.host === other.host && isCpuSaturated(own)) ||
    own.time.busyPercent + other.time.busyPercent <= COLOCATE_BUSY_PERCENT
  )
}

/** Whether the node's machine has almost no free CPU. */
const isCpuSaturated = ({ time }: NodeLoad): boolean =>
  time !== null && time.freeCpuPercent < SATURATED_FREE_CPU_PERCENT

const isBusy = ({ time }: NodeLoad): boolean => time !== null && time.busyPercent >= BUSY_PERCENT

const hasSpareCapacity = ({ time }: NodeLoad): boolean =>
  time !== null && time.busyPercent <= SPARE_BUSY_PERCENT_MAX && time.freeCpuPercent >= SPARE_CPU_PERCENT_MIN
