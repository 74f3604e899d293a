// Plans moves that spread each shard's replicas over zones and hosts, and then balance the replica counts of the nodes.
import { withReplacement, type PlacementDraft, type DraftShard, type DraftNode } from './placement-draft.ts'
import { spreadPenalty } from './spread.ts'

/** The minimum load difference that triggers a move. Each such move lowers the sum of squared loads, so no move is ever undone. */
const DIFFERENCE_MIN = 2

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

/** Moves one replica to `to`, from the most loaded node that has a suitable replica. */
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
  )
    for (const [from, refused] of donors) {
      if (from.load !== load || refused.has(to.domainClass)) continue
      const shard = pickShardToMove(draft, from, to, isMovable)
      if (shard === null) {
        // Another node of the class may take a shard that `to` already hosts, or has no space for.
        if (![...from.shards].some((one) => one.members.includes(to) || draft.lacksSpace(one, to)))
          refused.add(to.domainClass)
        continue
      }
      const before = shard.members
      draft.replaceMember(shard, from, to, 'balance')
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

/** Returns a shard that can move from `from` to `to` without worsening its spread; null if there is none. */
function pickShardToMove(
  draft: PlacementDraft,
  from: DraftNode,
  to: DraftNode,
  isMovable: (shard: DraftShard) => boolean,
): DraftShard | null {
  let best: DraftShard | null = null
  let lowest = Infinity
  for (const shard of from.shards) {
    const { members } = shard
    if (members.includes(to) || !isMovable(shard)) continue
    const penaltyWith = (nodes: readonly DraftNode[]): number => spreadPenalty(nodes, members.length)
    if (
      from.domainClass !== to.domainClass &&
      penaltyWith(withReplacement(members, from, to)) > penaltyWith(members)
    )
      continue
    // Prefer a replica that has not been copied yet, because moving it is free. Then prefer the oldest, because an operator may have placed
    // a recent replica deliberately.
    const rank = draft.needsNoExtraCopy(shard, from, to)
      ? -1
      : (shard.incarnations.get(from.dirId) ?? Infinity)
    if (best !== null && rank >= lowest) continue
    if (draft.lacksSpace(shard, to)) continue
    best = shard
    lowest = rank
  }
  return best
}
