// Plans moves that spread each shard's replicas over zones and hosts, and then balance the replica counts of the nodes.
//
// The counts alone decide whether a replica moves, and sizes only choose among such moves. Balancing therefore ends even while sizes change.
import { withReplacement, type PlacementDraft, type DraftShard, type DraftNode } from './placement-draft.ts'
import { spreadPenalty } from './spread.ts'

/** The minimum load difference that triggers a move. Each such move lowers the sum of squared loads, so no move is ever undone. */
const DIFFERENCE_MIN = 2
/** Shards up to this size (64 KiB) are equally cheap to copy. */
const SMALL_SHARD_BYTES = 65_536
/** Larger sizes are compared in steps of a tenth, so that ordinary writes rarely change a plan. */
const SIZE_STEP = 1.1
/** A move compares the replicas of at most this many nodes, so that planning stays fast in large clusters. */
const DONORS_MAX = 8
const COST_MAX = Number.MAX_SAFE_INTEGER

/** Swaps the members of each shard for as long as that improves its spread over zones, hosts and machines. */
export function spreadShards(draft: PlacementDraft): void {
  for (const shard of draft.shards)
    while (!shard.isFixed && draft.hasQuorum(shard)) {
      const better = bestExchange(draft, shard)
      if (better === null || !draft.replaceMember(shard, better.from, better.to, 'labels')) break
    }
}

interface Exchange {
  readonly from: DraftNode
  readonly to: DraftNode
}

function bestExchange(draft: PlacementDraft, shard: DraftShard): Exchange | null {
  const { members } = shard
  let lowest = spreadPenalty(members, members.length)
  let best: Exchange | null = null
  if (lowest === 0) return null
  for (const from of members) {
    const staying = members.filter((node) => node !== from)
    if (spreadPenalty(staying, members.length) >= lowest) continue
    const penalties: number[] = []
    for (const to of draft.receivers) {
      if (members.includes(to)) continue
      const penalty = (penalties[to.domainClass] ??= spreadPenalty([...staying, to], members.length))
      if (penalty > lowest || (penalty === lowest && (best === null || gainOf({ from, to }) <= gainOf(best))))
        continue
      if (draft.lacksSpace(shard, to)) continue
      lowest = penalty
      best = { from, to }
    }
  }
  return best
}

const gainOf = ({ from, to }: Exchange): number => from.load - to.load

/**
 * Moves replicas from the most loaded to the least loaded nodes, until their replica counts differ by at most one or labels or disk space
 * prevent further moves. A shard with a single replica is not moved until there are nodes for two more replicas.
 */
export function balanceNodes(draft: PlacementDraft, copies: number): void {
  const isMovable = (shard: DraftShard): boolean =>
    !shard.isFixed && shard.members.length >= Math.min(copies, 3) && draft.hasQuorum(shard)
  const donors = new Map(
    draft.allNodes.filter(({ mayHost }) => mayHost).map((node) => [node, new Set<number>()]),
  )
  // Repeat until nothing changes, because other moves may create a donor for a node that found none.
  let version: number
  do {
    version = draft.version
    const open = new Set(draft.receivers)
    while (open.size > 0) {
      let to: DraftNode | null = null
      for (const node of open) if (to === null || node.load < to.load) to = node
      if (to === null || maxLoadBelow(donors, Infinity) - to.load < DIFFERENCE_MIN) break
      if (!moveOneReplica(draft, donors, to, isMovable)) open.delete(to)
    }
  } while (version !== draft.version)
}

/**
 * Maps each node that may give up replicas to the classes of receivers (`domainClass`) for which it has no suitable replica. This cache
 * avoids retrying thousands of node pairs.
 */
type Donors = ReadonlyMap<DraftNode, Set<number>>

/** Moves the cheapest replica to `to`, from the most loaded nodes that have a suitable replica. */
function moveOneReplica(
  draft: PlacementDraft,
  donors: Donors,
  to: DraftNode,
  isMovable: (shard: DraftShard) => boolean,
): boolean {
  for (
    let load = maxLoadBelow(donors, Infinity);
    load - to.load >= DIFFERENCE_MIN;
    load = maxLoadBelow(donors, load)
  ) {
    const candidates: Candidate[] = []
    for (const [from, refused] of donors) {
      if (from.load !== load || refused.has(to.domainClass)) continue
      const candidate = cheapestReplica(draft, from, to, isMovable)
      if (candidate === null) {
        // Another node of the class may take a shard that `to` already hosts, or has no space for.
        if (![...from.shards].some((one) => one.members.includes(to) || draft.lacksSpace(one, to)))
          refused.add(to.domainClass)
        continue
      }
      candidates.push(candidate)
      if (candidate.cost <= 0 || candidates.length === DONORS_MAX) break
    }
    const [best] = candidates.toSorted((one, other) => one.cost - other.cost || other.nextCost - one.nextCost)
    if (best === undefined) continue
    const before = best.shard.members
    draft.replaceMember(best.shard, best.from, to, 'balance')
    // Clear the cached refusals, because the move may allow another member of this shard to move.
    for (const node of [...before, to]) donors.get(node)?.clear()
    return true
  }
  return false
}

function maxLoadBelow(donors: Donors, limit: number): number {
  let highest = -1
  for (const { load } of donors.keys()) if (load < limit && load > highest) highest = load
  return highest
}

interface Candidate {
  readonly shard: DraftShard
  readonly from: DraftNode
  readonly cost: number
  /** The cost of the node's next choice. If two nodes offer equally cheap replicas, the node with the worse alternative gives. */
  readonly nextCost: number
}

/** Returns the cheapest, and then the oldest, replica that can move from `from` to `to` without worsening its shard's spread. */
function cheapestReplica(
  draft: PlacementDraft,
  from: DraftNode,
  to: DraftNode,
  isMovable: (shard: DraftShard) => boolean,
): Candidate | null {
  const recent = recentArrivals(from, to)
  const choices: { shard: DraftShard; cost: number; incarnation: number }[] = []
  for (const shard of from.shards) {
    const { members } = shard
    if (members.includes(to) || !isMovable(shard)) continue
    const penaltyWith = (nodes: readonly DraftNode[]): number => spreadPenalty(nodes, members.length)
    if (
      from.domainClass !== to.domainClass &&
      penaltyWith(withReplacement(members, from, to)) > penaltyWith(members)
    )
      continue
    // Recent arrivals move last, because an operator may have placed them deliberately.
    const copyCost = recent.has(shard) ? COST_MAX : sizeClassOf(draft.budget.sizeOf(shard.id))
    const isFree = draft.needsNoExtraCopy(shard, from, to)
    const cost = isFree ? -1 : copyCost
    const incarnation = isFree ? 0 : (shard.incarnations.get(from.dirId) ?? Infinity)
    if (!draft.lacksSpace(shard, to)) choices.push({ shard, cost, incarnation })
  }
  const [best, next] = choices.toSorted(
    (one, other) => one.cost - other.cost || one.incarnation - other.incarnation,
  )
  return best === undefined
    ? null
    : { shard: best.shard, from, cost: best.cost, nextCost: next?.cost ?? COST_MAX }
}

const sizeClassOf = (bytes: number): number =>
  bytes <= SMALL_SHARD_BYTES ? 0 : Math.ceil(Math.log(bytes / SMALL_SHARD_BYTES) / Math.log(SIZE_STEP))

/**
 * Returns the last shard that a move has brought to `from`, and earlier ones that may have come from `to`, because `to` was a host by then.
 * They are at most half of the node's shards, so that sizes still matter.
 */
function recentArrivals(from: DraftNode, to: DraftNode): Set<DraftShard> {
  const incarnationOf = (shard: DraftShard): number => shard.incarnations.get(from.dirId) ?? 0
  let hostSince = Infinity
  for (const { incarnations } of to.shards)
    hostSince = Math.min(hostSince, incarnations.get(to.dirId) ?? Infinity)
  const arrivals = [...from.shards]
    .filter((shard) => incarnationOf(shard) > 0 && !shard.founders.includes(incarnationOf(shard)))
    .toSorted((one, other) => incarnationOf(other) - incarnationOf(one))
    .filter((shard, at) => at === 0 || incarnationOf(shard) > hostSince)
  return new Set(arrivals.slice(0, Math.floor(from.shards.size / 2)))
}
