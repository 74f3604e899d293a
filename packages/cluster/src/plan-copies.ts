// Plans what gives each shard its copies: lost and damaged ones are replaced, and there are neither too few nor too many.
import {
  withoutPredecessorsOf,
  hasWipedPredecessor,
  type PlacementDraft,
  type DraftShard,
  type DraftNode,
} from './placement-draft.ts'
import { spreadPenalty } from './spread.ts'

const isHealthy =
  ({ quarantined }: DraftShard) =>
  (node: DraftNode): boolean =>
    !node.isLost && !quarantined.includes(node)

/** Those with more are replaced first. */
const repairPriority = ({ isLost, isWiped }: DraftNode): number => Number(isLost) + Number(isWiped)

/** A group of an even size bears no more losses than one with a member less. */
export const oddAtMost = (size: number): number => (size % 2 === 0 ? size - 1 : size)

/** Replaces lost and damaged replicas, those of the shard with the fewest sound ones first. */
export function repairShards(draft: PlacementDraft, copies: number): void {
  const damaged = draft.shards
    .map((shard) => ({ shard, healthy: shard.members.filter(isHealthy(shard)) }))
    .filter(({ shard, healthy }) => !shard.isFixed && healthy.length < shard.members.length)
    .toSorted((one, other) => one.healthy.length - other.healthy.length || one.shard.id - other.shard.id)
  for (const { shard, healthy } of damaged) repair(draft, shard, healthy, copies)
}

function repair(
  draft: PlacementDraft,
  shard: DraftShard,
  healthy: readonly DraftNode[],
  copies: number,
): void {
  const { members, quarantined } = shard
  const why = members.some(({ isLost }) => isLost) ? 'lost' : 'condemned'
  if (!draft.hasQuorum(shard)) return draft.noteBlocker(`shard ${shard.id} has no quorum`)
  if (healthy.length >= copies) {
    draft.move(shard, keepBest(shard, healthy, copies), why)
    return
  }
  const joining = draft.pickNewMembers(shard, healthy, copies - healthy.length)
  const size = oddAtMost(healthy.length + joining.length)
  // An even group may lose a member for good, as that makes it no weaker.
  if (size >= oddAtMost(members.length)) {
    draft.move(shard, [...healthy, ...joining.slice(0, size - healthy.length)], why)
    return
  }
  // Too few can come. Lost replicas are replaced first: a damaged one may be renewed where it is.
  const damaged = members.filter((node) => !healthy.includes(node))
  const staying = damaged.toSorted((one, other) => repairPriority(one) - repairPriority(other))
  if (joining.length > 0) {
    const rest = withoutPredecessorsOf(staying, joining).slice(0, damaged.length - joining.length)
    if (draft.move(shard, [...healthy, ...joining, ...rest], why))
      repair(draft, shard, [...healthy, ...joining], copies)
    return
  }
  const renewed = quarantined.filter((node) => node.mayJoin && !hasWipedPredecessor(node, members))
  const others = members.filter((node) => !renewed.includes(node))
  // A node that stays keeps its replica. So it has to go before it comes again.
  if (renewed.length > 0 && draft.move(shard, others, 'condemned'))
    draft.move(shard, [...others, ...renewed], 'condemned')
  else draft.noteBlocker(`shard ${shard.id} needs another node to replace ${damaged[0]?.name}`)
}

/** Adds copies to shards that have too few, those with the fewest first. */
export function addCopies(draft: PlacementDraft, copies: number): void {
  const joining = draft.allNodes.filter(isCandidate).length
  const underReplicated = draft.shards
    .filter(({ isFixed, members }) => !isFixed && members.length < copies)
    .toSorted((one, other) => one.members.length - other.members.length || one.id - other.id)
  for (const shard of underReplicated) {
    const { members } = shard
    const joiners = draft.pickNewMembers(shard, members, copies - members.length)
    const size = oddAtMost(members.length + joiners.length)
    if (size > members.length)
      draft.move(shard, [...members, ...joiners.slice(0, size - members.length)], 'copies')
    else if (oddSize(copies, shard, joining) > members.length)
      draft.noteBlocker(`shard ${shard.id} needs another node for a copy`)
  }
}

/**
 * Removes copies from shards that have too many, or an even number that cannot grow. Two copies stay where there should be three: with one
 * alone, the loss of a disk would be the loss of the data.
 */
export function removeCopies(draft: PlacementDraft, copies: number): void {
  const joining = draft.allNodes.filter(isCandidate).length
  for (const shard of draft.shards) {
    const { isFixed, members } = shard
    const size = oddSize(copies, shard, joining)
    if (isFixed || size >= members.length || (members.length === 2 && copies > 2)) continue
    if (!draft.move(shard, keepBest(shard, members, size), 'copies'))
      draft.noteBlocker(`shard ${shard.id} has no quorum`)
  }
}

/** Nodes that take a replica now, or may do so soon: a silent one comes back or is lost. */
const isCandidate = ({ mayHost, mayJoin, isReachable, isLost }: DraftNode): boolean =>
  mayJoin || (mayHost && !isReachable && !isLost)

const oddSize = (copies: number, { members }: DraftShard, joining: number): number =>
  oddAtMost(Math.min(copies, members.length + joining - members.filter(isCandidate).length))

/** Returns `count` of the members. Those go first that are damaged, silent, to be emptied, in the way of a good spread, or on busy nodes. */
function keepBest(shard: DraftShard, members: readonly DraftNode[], count: number): DraftNode[] {
  const staying = [...members]
  const healthy = isHealthy(shard)
  const ranks = (node: DraftNode): number[] => [
    Number(healthy(node)),
    Number(node.isReachable),
    Number(node.mayHost),
    spreadPenalty(
      staying.filter((one) => one !== node),
      count,
    ),
    -node.load,
  ]
  while (staying.length > count) {
    const [worst] = staying
      .map((node) => ({ node, ranks: ranks(node) }))
      .toSorted((one, other) => compare(one.ranks, other.ranks))
    staying.splice(staying.indexOf(worst?.node as DraftNode), 1)
  }
  return staying
}

function compare(one: readonly number[], other: readonly number[]): number {
  const at = one.findIndex((value, place) => value !== other[place])
  return at === -1 ? 0 : (one[at] ?? 0) - (other[at] ?? 0)
}
