// Plans a node's leadership transfers. Leaders are colocated on one node while it has spare capacity, and spread out when it becomes busy.
// If the plan prefers some nodes, leaders return to those nodes first, and are balanced only among nodes that are equally preferred.
//
// Under a steady load the transfers of `auto` end (decision 29). Shedding lowers the sum of the squares of the nodes' work, and colocating
// raises the sum of the squares of their leader counts. Neither undoes the other: nodes colocate for lack of load only while no node is
// busy, and only if the receiver stays far from busy, and a node sheds nothing within a machine on which nodes colocate for lack of CPU.
//
// Utilization decides when a node sheds, and the shards' rates of operations decide which leader moves to which node. Utilization does not
// add up: a node with a third of the work is nearly as busy, because its batches are smaller. A slow machine therefore still gets up to an
// equal share. Each transfer must help by itself, so the planner misses a placement that needs a swap or a chain of transfers.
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
  /** True if a node that leads shards has recently been busy. */
  readonly wasAnyBusy: boolean
  /** True if this node's machine has recently run out of CPU under such a load. */
  readonly wasCpuSaturated: boolean
  /** Returns a led shard's part of `own.time.work`. */
  readonly workOf: (group: number) => number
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
/**
 * A node has spare capacity if its utilization is this much below the sender's, and its machine has half a CPU free. Utilization says no
 * more than that, because a node with little work fills its time with smaller batches.
 */
const SPARE_PERCENT_MIN = 5
const SPARE_CPU_PERCENT_MIN = 50
/**
 * The receiver of a shard must stay below the sender's former work by half of the shard's work, or by this fraction of the sender's work.
 * Any margin narrows the difference between the two nodes. This one also keeps errors of measurement from sending the shard back.
 */
const MARGIN_FRACTION = 0.15
/** A shard with more than this fraction of its node's work is never shed, because it would only make the next node busy. */
const HOT_SHARD_FRACTION = 2 / 3
/** Shedding less than this fraction of a node's work is not worth a pause of writes, and would follow the noise of the measurement. */
const RELIEF_FRACTION_MIN = 0.05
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
  // A node that cannot measure its utilization always evens out leaders, and would hand back any surplus.
  if (rule === 'even' || [own, ...others.values()].some(({ time }) => time === null))
    return pickTransfer(view, lessLoaded, 'spread')
  const relief = rule === 'auto' && shouldShed(view) ? planShedding(view) : null
  return relief ?? pickTransfer(view, colocationTargets(view), 'colocate')
}

/** A loaded node also sheds while another node is busy, because the busy node may share shards only with loaded nodes. */
const shouldShed = ({ own, others }: LeaderView): boolean =>
  (own.time?.busyPercent ?? 0) > COLOCATE_BUSY_PERCENT && [own, ...others.values()].some(isBusyLeader)

/** Relieves this node, by a transfer to the node with the least work that can take some of its shards. */
function planShedding(view: LeaderView): PlannedTransfer | null {
  const { own, others } = view
  const targets = [...others]
    .filter(([, load]) => isMeasured(load) && hasSpareCapacity(view, load))
    .toSorted(([, one], [, other]) => workAt(one) - workAt(other))
  if (!isMeasured(own) || targets.length === 0) return null
  const heaviestFirst = [...view.shards()]
    .map(({ group, successors }) => ({ group, successors, work: view.workOf(group) }))
    .filter(({ work }) => work <= HOT_SHARD_FRACTION * workAt(own))
    .toSorted((one, other) => other.work - one.work)
  for (const [to, load] of targets) {
    const groups: number[] = []
    let relief = 0
    for (const { group, successors, work } of heaviestFirst) {
      const difference = workAt(own) - workAt(load) - 2 * relief
      const margin = Math.min(work / 2, MARGIN_FRACTION * workAt(own))
      if (work + margin > difference || !successors.includes(to)) continue
      groups.push(group)
      relief += work
    }
    if (relief > RELIEF_FRACTION_MIN * workAt(own)) return batchOf(view, groups, to, Infinity)
  }
  return null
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
  return batchOf(view, groups, to, limit)
}

function batchOf(view: LeaderView, groups: readonly number[], to: DirId, limit: number): PlannedTransfer {
  const count = Math.max(1, Math.min(limit, maxBatchSize(view), view.maxTransfersTo(to)))
  return { groups: groups.slice(0, count), to }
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
function colocationTargets(view: LeaderView): NodeWithLoad[] {
  const { self, own, others, rule } = view
  return mostFirst(
    [...others].filter(
      (other) => isAhead(other, [self, own]) && (rule === 'together' || shouldColocate(view, other[1])),
    ),
  )
}

function shouldColocate({ own, wasAnyBusy }: LeaderView, other: NodeLoad): boolean {
  if (own.time === null || other.time === null) return false
  return (
    (own.host === other.host && isCpuSaturated(own)) ||
    (!wasAnyBusy && own.time.busyPercent + other.time.busyPercent <= COLOCATE_BUSY_PERCENT)
  )
}

/** Whether the node's machine has almost no free CPU. */
export const isCpuSaturated = ({ time }: Pick<NodeLoad, 'time'>): boolean =>
  time !== null && time.freeCpuPercent < SATURATED_FREE_CPU_PERCENT

const isBusy = ({ time }: Pick<NodeLoad, 'time'>): boolean =>
  time !== null && time.busyPercent >= BUSY_PERCENT

export const isBusyLeader = (load: Omit<NodeLoad, 'host'>): boolean => load.leads > 0 && isBusy(load)

const workAt = ({ time }: NodeLoad): number => time?.work ?? 0
const isMeasured = ({ time }: NodeLoad): boolean => time?.work !== null

function hasSpareCapacity({ own, wasCpuSaturated }: LeaderView, { time, host }: NodeLoad): boolean {
  if (own.time === null || time === null) return false
  // The machine may have free CPUs only because its leaders are colocated.
  if (host === own.host && wasCpuSaturated) return false
  return (
    time.busyPercent <= own.time.busyPercent - SPARE_PERCENT_MIN &&
    time.freeCpuPercent >= SPARE_CPU_PERCENT_MIN
  )
}
