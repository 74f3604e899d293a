// Plans moves that spread copies over zones and hosts, and then replicas over nodes.
import { exchanged, type PlacementDraft, type Shard, type Site } from './placement-draft.ts'
import { spreadPenalty } from './spread.ts'

/** Least difference that causes a move. Each move lowers the sum of squares, so that none is ever undone. */
const DIFFERENCE_MIN = 2

/** Exchanges members of a shard while that spreads it better over zones, hosts and machines. */
export function spreadShards(draft: PlacementDraft): void {
  for (const shard of draft.shards)
    while (!shard.isFixed && draft.hasQuorum(shard)) {
      const better = bestExchange(draft, shard)
      if (better === null || !draft.exchange(shard, better.from, better.to, 'labels')) break
    }
}

interface Exchange {
  readonly from: Site
  readonly to: Site
}

function bestExchange({ receivers, minPenaltyGain }: PlacementDraft, shard: Shard): Exchange | null {
  const { members } = shard
  // Any lower flaw is better by something that a copy may move for.
  let least = Math.floor(spreadPenalty(members, members.length) / minPenaltyGain) * minPenaltyGain
  let best: Exchange | null = null
  if (least === 0) return null
  for (const from of members) {
    const staying = members.filter((site) => site !== from)
    if (spreadPenalty(staying, members.length) >= least) continue
    const penalties: number[] = []
    for (const to of receivers) {
      if (members.includes(to)) continue
      const penalty = (penalties[to.kind] ??= spreadPenalty([...staying, to], members.length))
      if (penalty > least || (penalty === least && (best === null || gainOf({ from, to }) <= gainOf(best))))
        continue
      least = penalty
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
  const isMovable = (shard: Shard): boolean =>
    !shard.isFixed && shard.members.length >= Math.min(copies, 3) && draft.hasQuorum(shard)
  const givers = new Map(
    draft.sites.filter(({ mayHost }) => mayHost).map((site) => [site, new Set<number>()]),
  )
  // A node that finds no giver is asked again after others have changed.
  let version: number
  do {
    version = draft.version
    const open = new Set(draft.receivers)
    while (open.size > 0) {
      let to: Site | null = null
      for (const site of open) if (to === null || site.load < to.load) to = site
      if (to === null || highestBelow(givers, Infinity) - to.load < DIFFERENCE_MIN) break
      if (!relieve(draft, givers, to, isMovable)) open.delete(to)
    }
  } while (version !== draft.version)
}

/** Nodes that may give replicas away, each with the kinds of nodes for which it has none: without that, thousands of pairs are tried in vain. */
type Givers = ReadonlyMap<Site, Set<number>>

/** Moves one replica to `to`, from the node with the most that has a fitting one. */
function relieve(
  draft: PlacementDraft,
  givers: Givers,
  to: Site,
  isMovable: (shard: Shard) => boolean,
): boolean {
  for (
    let load = highestBelow(givers, Infinity);
    load - to.load >= DIFFERENCE_MIN;
    load = highestBelow(givers, load)
  )
    for (const [from, refused] of givers) {
      if (from.load !== load || refused.has(to.kind)) continue
      const shard = fittingShard(draft, from, to, isMovable)
      if (shard === null) {
        if (![...from.shards].some((one) => one.members.includes(to))) refused.add(to.kind)
        continue
      }
      const before = shard.members
      draft.exchange(shard, from, to, 'balance')
      // Another member of a shard may be free to go now.
      for (const site of [...before, to]) givers.get(site)?.clear()
      return true
    }
  return false
}

function highestBelow(givers: Givers, limit: number): number {
  let highest = -1
  for (const { load } of givers.keys()) if (load < limit && load > highest) highest = load
  return highest
}

/** Returns a shard that may move from one node to the other and is spread as well then; null if there is none. */
function fittingShard(
  draft: PlacementDraft,
  from: Site,
  to: Site,
  isMovable: (shard: Shard) => boolean,
): Shard | null {
  let best: Shard | null = null
  let least = Infinity
  for (const shard of from.shards) {
    const { members } = shard
    if (members.includes(to) || !isMovable(shard)) continue
    const penaltyWith = (nodes: readonly Site[]): number => spreadPenalty(nodes, members.length)
    if (from.kind !== to.kind && penaltyWith(exchanged(members, from, to)) > penaltyWith(members)) continue
    // What is not copied yet moves for nothing. What came last goes last: it may be there because an operator has moved it.
    const rank = draft.isFree(shard, from, to) ? -1 : (shard.incarnations.get(from.dirId) ?? Infinity)
    if (best !== null && rank >= least) continue
    best = shard
    least = rank
  }
  return best
}
