// Plans the moves that give each shard the right number of healthy replicas, by replacing, adding and removing replicas.
import { replicaState } from '@quorate/protocol'
import {
  withoutPredecessorsOf,
  hasWipedPredecessor,
  type PlacementDraft,
  type DraftShard,
  type DraftNode,
  stateOf,
} from './placement-draft.ts'
import type { PlacementViews } from './placement-plan.ts'
import { spreadPenalty } from './spread.ts'

/** Repair gives up only the replicas that are silent for good, so a node counts as in contact until it is lost. */
const isHealthy =
  ({ quarantined }: DraftShard) =>
  (node: DraftNode): boolean =>
    replicaState({ isInContact: !node.isLost, isLive: !quarantined.includes(node) }) !== 'silent'

/** Nodes with a higher priority are replaced first. */
const repairPriority = ({ isLost, isWiped }: DraftNode): number => Number(isLost) + Number(isWiped)

/** Rounds down to an odd size, because an even-sized group tolerates no more failures than a group with one member fewer. */
export const oddAtMost = (size: number): number => (size % 2 === 0 ? size - 1 : size)

/** Replaces lost and damaged replicas, starting with the shard that has the fewest healthy replicas. */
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
  // An even-sized group may shrink by one member, because that does not reduce its fault tolerance.
  if (size >= oddAtMost(members.length)) {
    draft.move(shard, [...healthy, ...joining.slice(0, size - healthy.length)], why)
    return
  }
  // Too few nodes can join. Replace lost replicas first, because a damaged replica can be rebuilt on its own node.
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
  // Rebuild a replica by removing its node and adding it again, because a node that stays a member keeps its existing replica.
  if (renewed.length > 0 && draft.move(shard, others, 'condemned'))
    draft.move(shard, [...others, ...renewed], 'condemned')
  else draft.noteBlocker(`shard ${shard.id} needs another node to replace ${damaged[0]?.name}`)
}

/**
 * Replaces the replicas that have declined entries for too long, one in each move (rule 52). Unlike a damaged replica, such a replica is
 * never removed before its replacement exists, because its vote and its log may still be needed.
 */
export function replaceDeclining(draft: PlacementDraft, { hasDeclinedTooLong }: PlacementViews): void {
  for (const shard of draft.shards)
    for (const full of shard.declining) {
      if (shard.isFixed || stateOf(shard, full) !== 'declining') continue
      if (!hasDeclinedTooLong(shard.id, full.dirId)) continue
      const staying = shard.members.filter((node) => node !== full)
      const withSpace = draft.receivers.filter(({ dirId }) => draft.budget.fits(shard.id, dirId) === true)
      const joining = draft.pickNewMembers(shard, staying, 1, withSpace)
      if (joining.length === 0)
        draft.noteBlocker(`shard ${shard.id} needs a node with space to replace ${full.name}`)
      else if (!draft.move(shard, [...staying, ...joining], 'full'))
        draft.noteBlocker(`shard ${shard.id} has no quorum`)
    }
}

/** Adds replicas to under-replicated shards, starting with the shard that has the fewest. */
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
 * Removes replicas from shards that have too many, or an even number that cannot grow. A shard that should have three is never reduced from
 * two to one, because losing a single disk would then lose the data.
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

/** Whether the node can take a replica now or possibly soon. An unreachable node remains a candidate until it is declared lost. */
const isCandidate = ({ mayHost, mayJoin, isReachable, isLost }: DraftNode): boolean =>
  mayJoin || (mayHost && !isReachable && !isLost)

const oddSize = (copies: number, { members }: DraftShard, joining: number): number =>
  oddAtMost(Math.min(copies, members.length + joining - members.filter(isCandidate).length))

/**
 * Returns the best `count` members. Members are dropped in this order: damaged, unreachable, declining, drained, with a full or unhealthy
 * disk, worst for the spread over failure domains, most loaded. The change would wait for a member that is not current (rule 9).
 */
function keepBest(shard: DraftShard, members: readonly DraftNode[], count: number): DraftNode[] {
  const staying = [...members]
  const healthy = isHealthy(shard)
  const ranks = (node: DraftNode): number[] => [
    Number(healthy(node)),
    Number(node.isReachable),
    Number(stateOf(shard, node) === 'current'),
    Number(node.mayHost),
    Number(node.mayJoin),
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
