// Plans moves that spread copies over zones and hosts, and then replicas over nodes.
import { withReplacement, type PlacementDraft, type DraftShard, type DraftNode } from './placement-draft.ts'
import { spreadPenalty } from './spread.ts'

/** Least difference that causes a move. Each move lowers the sum of squares, so that none is ever undone. */
const DIFFERENCE_MIN = 2

/** Exchanges members of a shard while that spreads it better over zones, hosts and machines. */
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

function bestExchange({ receivers, minPenaltyGain }: PlacementDraft, shard: DraftShard): Exchange | null {
  const { members } = shard
  // Any lower flaw is better by something that a copy may move for.
  let lowest = Math.floor(spreadPenalty(members, members.length) / minPenaltyGain) * minPenaltyGain
  let best: Exchange | null = null
  if (lowest === 0) return null
  for (const from of members) {
    const staying = members.filter((node) => node !== from)
    if (spreadPenalty(staying, members.length) >= lowest) continue
    const penalties: number[] = []
    for (const to of receivers) {
      if (members.includes(to)) continue
      const penalty = (penalties[to.domainClass] ??= spreadPenalty([...staying, to], members.length))
      if (penalty > lowest || (penalty === lowest && (best === null || gainOf({ from, to }) <= gainOf(best))))
        continue
      lowest = penalty
      best = { from, to }
    }
  }
  return best
}

const gainOf = ({ from, to }: Exchange): number => from.load - to.load

/**
 * Moves replicas from the nodes that host the most to those that host the fewest, as long as they differ by two and labels allow it. So two
 * nodes differ by one at most if a replica of one may be moved to the other. Single copies stay where they are until there are nodes for
 * two more.
 */
export function balanceNodes(draft: PlacementDraft, copies: number): void {
  const isMovable = (shard: DraftShard): boolean =>
    !shard.isFixed && shard.members.length >= Math.min(copies, 3) && draft.hasQuorum(shard)
  const donors = new Map(
    draft.allNodes.filter(({ mayHost }) => mayHost).map((node) => [node, new Set<number>()]),
  )
  // A node that finds no giver is asked again after others have changed.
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

/** Nodes that may give replicas away, each with the kinds of nodes for which it has none: without that, thousands of pairs are tried in vain. */
type Donors = ReadonlyMap<DraftNode, Set<number>>

/** Moves one replica to `to`, from the node with the most that has a fitting one. */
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
        if (![...from.shards].some((one) => one.members.includes(to))) refused.add(to.domainClass)
        continue
      }
      const before = shard.members
      draft.replaceMember(shard, from, to, 'balance')
      // Another member of a shard may be free to go now.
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

/** Returns a shard that may move from one node to the other and is spread as well then; null if there is none. */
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
    // What is not copied yet moves for nothing. What came last goes last: it may be there because an operator has moved it.
    const rank = draft.needsNoExtraCopy(shard, from, to)
      ? -1
      : (shard.incarnations.get(from.dirId) ?? Infinity)
    if (best !== null && rank >= lowest) continue
    best = shard
    lowest = rank
  }
  return best
}
