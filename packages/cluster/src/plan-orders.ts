// Plans what operators have asked for: moves that they ordered, and nodes that they drain.
import { type ClusterPlan, type GroupId, limits, type OrderedMove } from '@quorate/protocol'
import { besideComing, type PlacementDraft, type Shard, type Site } from './placement-draft.ts'

export interface Order {
  readonly shard: Shard
  readonly sites: readonly Site[]
}

/**
 * Returns the orders that are fulfilled or can be, and leaves the members of their shards to them alone: nothing else may undo what an operator
 * has ordered while the order stands. The last order for a shard counts.
 */
export function takeOrders(draft: PlacementDraft, { moves }: ClusterPlan): Order[] {
  const last = new Map<GroupId, OrderedMove>(moves.map((move) => [move.group, move]))
  const shards = new Map(draft.shards.map((shard) => [shard.id, shard]))
  const orders: Order[] = []
  for (const move of moves) {
    const shard = shards.get(move.group)
    if (shard === undefined || shard.isFixed || last.get(move.group) !== move) continue
    const sites = move.nodes.flatMap((dirId) => draft.byDirId.get(dirId) ?? [])
    const isKnown = sites.length === move.nodes.length && new Set(sites).size === sites.length
    if (!isKnown || sites.length === 0 || sites.length > limits.configurationReplicas / 2) continue
    const blocker = findBlocker(draft, shard, sites)
    if (blocker === null) {
      shard.isFixed = true
      orders.push({ shard, sites })
    } else draft.wait(`shard ${shard.id} cannot be moved as requested: ${blocker}`)
  }
  return orders
}

function findBlocker(draft: PlacementDraft, shard: Shard, sites: readonly Site[]): string | null {
  const ineligible = sites.find(
    (site) => !site.mayHost || site.isLost || (!site.mayJoin && !shard.members.includes(site)),
  )
  if (ineligible !== undefined)
    return ineligible.isDrained
      ? `${ineligible.name} is being drained`
      : `${ineligible.name} cannot accept a replica now`
  return draft.hasQuorum(shard) && draft.hasQuorum(shard, sites) ? null : 'it has no quorum'
}

export function fulfilOrders(draft: PlacementDraft, orders: readonly Order[]): void {
  for (const { shard, sites } of orders)
    if (sites.length !== shard.members.length || sites.some((site) => !shard.members.includes(site)))
      draft.move(shard, sites, 'ordered')
}

/** Moves replicas away from nodes that shall be empty. What nobody else can take stays, as a copy too few would be worse. */
export function emptyNodes(draft: PlacementDraft): void {
  for (const shard of draft.shards) {
    const going = shard.members.filter(({ isDrained }) => isDrained)
    if (shard.isFixed || going.length === 0) continue
    const staying = shard.members.filter(({ isDrained }) => !isDrained)
    const coming = draft.joiners(shard, staying, going.length)
    // Those that are not heard go first.
    const reachableFirst = going.toSorted((one, other) => Number(other.isReachable) - Number(one.isReachable))
    const rest = besideComing(reachableFirst, coming).slice(0, going.length - coming.length)
    if (coming.length > 0 && !draft.move(shard, [...staying, ...coming, ...rest], 'drain'))
      draft.wait(`${going[0]?.name} cannot be drained: shard ${shard.id} has no quorum`)
    const [left] = rest
    if (left !== undefined) draft.wait(`${left.name} cannot be drained: shard ${shard.id} needs another node`)
  }
}
