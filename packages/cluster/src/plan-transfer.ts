// Plans which leaderships a node hands over: leaders go together while there is time, and are spread when a node has none left.
import type { DirId, LeaderPolicy, NodeUtilization } from '@quorate/protocol'

/** What a node says of itself. */
export interface NodeLoad {
  /** Number of shards that it leads. */
  readonly leads: number
  /** Null for a node that does not say. */
  readonly time: NodeUtilization | null
  /** The machine on which it runs. */
  readonly host: string
}

/** The knowledge of a node that checks the shards it leads. */
export interface LeaderView {
  readonly self: DirId
  readonly own: NodeLoad
  /** What each other node said lately. A node that said nothing takes part in no transfer. */
  readonly others: ReadonlyMap<DirId, NodeLoad>
  readonly rule: LeaderPolicy
  /** True if this node is to lead nothing. */
  readonly isDrained: boolean
  /** Returns how many leaderships may go to the node at once. */
  readonly maxTransfersTo: (node: DirId) => number
  /** Called only if some node could take one, as it takes time to find the heirs of a thousand shards. */
  readonly shards: () => Iterable<LedShard>
}

export interface LedShard {
  readonly group: number
  /** True if this node leads it long enough, so that leaders do not wander. */
  readonly isSettled: boolean
  /** Nodes of the shard's voters that could lead now: caught up, answering, and with space. */
  readonly successors: readonly DirId[]
}

/** Leaderships that go to one node together. */
export interface PlannedTransfer {
  readonly groups: readonly number[]
  readonly to: DirId
  /** True if it takes work from a busy node. How much that was shows only later. */
  readonly shedsLoad: boolean
}

/**
 * Least difference that causes a transfer to a node that leads fewer. A difference of one is as even as an odd number allows. A transfer
 * over a difference of two leaves none. Every transfer lowers the sum of squares, so that there is an end.
 */
const DIFFERENCE_MIN = 2
/**
 * At most this part of all leaderships goes at once: one of up to 31 shards, so that a thousand are not under way for minutes.
 */
const BATCH_FRACTION = 1 / 16
/** From here on a node has no time left, and hands over to others that have. */
const BUSY_PERCENT = 80
/** A node with room is at most so busy, and on its machine at least half a CPU is free. */
const SPARE_BUSY_PERCENT_MAX = 40
const SPARE_CPU_PERCENT_MIN = 50
/** Two nodes that are this busy together leave one of them time enough when it leads for both: far from `BUSY_PERCENT`. */
const COLOCATE_BUSY_PERCENT = 50
/** Where less of a CPU is free, nodes of one machine take it from each other. What costs least is fastest then. */
const SATURATED_FREE_CPU_PERCENT = 20

/** Returns the leaderships that go to one other node now; null if no transfer would be better than how it is. */
export function planTransfer(view: LeaderView): PlannedTransfer | null {
  const { own, others, rule, isDrained } = view
  const fewestFirst = [...others].toSorted(([, one], [, other]) => one.leads - other.leads)
  if (isDrained) return pickTransfer(view, fewestFirst, false)
  const lessLoaded = fewestFirst.filter(([, { leads }]) => leads <= own.leads - DIFFERENCE_MIN)
  // An older node evens them out, and would hand back what it gets.
  if (rule === 'even' || [own, ...others.values()].some(({ time }) => time === null))
    return pickTransfer(view, lessLoaded, false)
  const relieving =
    rule === 'auto' && isBusy(own) ? lessLoaded.filter(([, load]) => hasSpareCapacity(load)) : []
  const relief = pickTransfer(view, relieving, false)
  return relief === null ? pickTransfer(view, colocationTargets(view), true) : { ...relief, shedsLoad: true }
}

type NodeWithLoad = readonly [node: DirId, load: NodeLoad]

/** Returns shards that can go to the first of these nodes that takes any. */
function pickTransfer(
  view: LeaderView,
  candidates: readonly NodeWithLoad[],
  isColocating: boolean,
): PlannedTransfer | null {
  if (candidates.length === 0) return null
  const ranks = new Map(candidates.map(([node], rank) => [node, rank]))
  let best: NodeWithLoad | undefined
  let bestRank = Infinity
  let groups: number[] = []
  for (const { group, isSettled, successors } of view.shards()) {
    if (isColocating && !isSettled) continue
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
  const limit = isColocating
    ? colocationBatchSize(view)
    : view.isDrained
      ? Infinity
      : transferQuota(view, leads)
  const count = Math.max(1, Math.min(limit, maxBatchSize(view), view.maxTransfersTo(to)))
  return { groups: groups.slice(0, count), to, shedsLoad: false }
}

/**
 * A node that leads more is busier only some seconds later. So leaders come one by one, unless one node has time for all of them, or where they
 * go does not depend on that.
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

/** Returns how many may go to a node that leads `leads`. It is to end below the average, or it would pass on what it got. */
function transferQuota(view: LeaderView, leads: number): number {
  const average = totalLeaders(view) / (view.others.size + 1)
  return Math.floor(Math.min(view.own.leads - average, average - leads) / 2)
}

/**
 * Returns the nodes that should lead the shards of this one as well, the best first. They lead more; among equals the name decides, so that
 * no two hand to each other.
 */
function colocationTargets({ self, own, others, rule }: LeaderView): NodeWithLoad[] {
  const isAhead = (one: NodeWithLoad, [node, { leads }]: NodeWithLoad): boolean =>
    one[1].leads > leads || (one[1].leads === leads && one[0] > node)
  return [...others]
    .filter((other) => isAhead(other, [self, own]) && (rule === 'together' || shouldColocate(own, other[1])))
    .toSorted((one, other) => (isAhead(one, other) ? -1 : 1))
}

function shouldColocate(own: NodeLoad, other: NodeLoad): boolean {
  if (own.time === null || other.time === null) return false
  return (
    (own.host === other.host && isCpuSaturated(own)) ||
    own.time.busyPercent + other.time.busyPercent <= COLOCATE_BUSY_PERCENT
  )
}

/** True if next to nothing of the machine's CPUs is free. */
const isCpuSaturated = ({ time }: NodeLoad): boolean =>
  time !== null && time.freeCpuPercent < SATURATED_FREE_CPU_PERCENT

const isBusy = ({ time }: NodeLoad): boolean => time !== null && time.busyPercent >= BUSY_PERCENT

const hasSpareCapacity = ({ time }: NodeLoad): boolean =>
  time !== null && time.busyPercent <= SPARE_BUSY_PERCENT_MAX && time.freeCpuPercent >= SPARE_CPU_PERCENT_MIN
