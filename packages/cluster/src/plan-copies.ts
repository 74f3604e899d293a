// Plans what gives each shard its copies: lost and damaged ones are replaced, and there are neither too few nor too many.
import {
  besideComing,
  isBesideItself,
  type PlacementDraft,
  type Shard,
  type Site,
} from './placement-draft.ts'
import { spreadPenalty } from './spread.ts'

const isSound =
  ({ quarantined }: Shard) =>
  (site: Site): boolean =>
    !site.isLost && !quarantined.includes(site)

/** Those with more are replaced first. */
const haste = ({ isLost, isWiped }: Site): number => Number(isLost) + Number(isWiped)

/** A group of an even size bears no more losses than one with a member less. */
export const oddAtMost = (size: number): number => (size % 2 === 0 ? size - 1 : size)

/** Replaces lost and damaged replicas, those of the shard with the fewest sound ones first. */
export function repairShards(draft: PlacementDraft, copies: number): void {
  const damaged = draft.shards
    .map((shard) => ({ shard, sound: shard.members.filter(isSound(shard)) }))
    .filter(({ shard, sound }) => !shard.isFixed && sound.length < shard.members.length)
    .toSorted((one, other) => one.sound.length - other.sound.length || one.shard.id - other.shard.id)
  for (const { shard, sound } of damaged) repair(draft, shard, sound, copies)
}

function repair(draft: PlacementDraft, shard: Shard, sound: readonly Site[], copies: number): void {
  const { members, quarantined } = shard
  const why = members.some(({ isLost }) => isLost) ? 'lost' : 'condemned'
  if (!draft.hasQuorum(shard)) return draft.wait(`shard ${shard.id} has no quorum`)
  if (sound.length >= copies) {
    draft.move(shard, keepBest(shard, sound, copies), why)
    return
  }
  const coming = draft.joiners(shard, sound, copies - sound.length)
  const size = oddAtMost(sound.length + coming.length)
  // An even group may lose a member for good, as that makes it no weaker.
  if (size >= oddAtMost(members.length)) {
    draft.move(shard, [...sound, ...coming.slice(0, size - sound.length)], why)
    return
  }
  // Too few can come. Lost replicas are replaced first: a damaged one may be renewed where it is.
  const damaged = members.filter((site) => !sound.includes(site))
  const staying = damaged.toSorted((one, other) => haste(one) - haste(other))
  if (coming.length > 0) {
    const rest = besideComing(staying, coming).slice(0, damaged.length - coming.length)
    if (draft.move(shard, [...sound, ...coming, ...rest], why))
      repair(draft, shard, [...sound, ...coming], copies)
    return
  }
  const renewed = quarantined.filter((site) => site.mayJoin && !isBesideItself(site, members))
  const others = members.filter((site) => !renewed.includes(site))
  // A node that stays keeps its replica. So it has to go before it comes again.
  if (renewed.length > 0 && draft.move(shard, others, 'condemned'))
    draft.move(shard, [...others, ...renewed], 'condemned')
  else draft.wait(`shard ${shard.id} needs another node to replace ${damaged[0]?.name}`)
}

/** Adds copies to shards that have too few, those with the fewest first. */
export function addCopies(draft: PlacementDraft, copies: number): void {
  const coming = draft.sites.filter(mayCome).length
  const few = draft.shards
    .filter(({ isFixed, members }) => !isFixed && members.length < copies)
    .toSorted((one, other) => one.members.length - other.members.length || one.id - other.id)
  for (const shard of few) {
    const { members } = shard
    const joiners = draft.joiners(shard, members, copies - members.length)
    const size = oddAtMost(members.length + joiners.length)
    if (size > members.length)
      draft.move(shard, [...members, ...joiners.slice(0, size - members.length)], 'copies')
    else if (oddSize(copies, shard, coming) > members.length)
      draft.wait(`shard ${shard.id} needs another node for a copy`)
  }
}

/**
 * Removes copies from shards that have too many, or an even number that cannot grow. Two copies stay where there should be three: with one
 * alone, the loss of a disk would be the loss of the data.
 */
export function removeCopies(draft: PlacementDraft, copies: number): void {
  const coming = draft.sites.filter(mayCome).length
  for (const shard of draft.shards) {
    const { isFixed, members } = shard
    const size = oddSize(copies, shard, coming)
    if (isFixed || size >= members.length || (members.length === 2 && copies > 2)) continue
    if (!draft.move(shard, keepBest(shard, members, size), 'copies'))
      draft.wait(`shard ${shard.id} has no quorum`)
  }
}

/** Nodes that take a replica now, or may do so soon: a silent one comes back or is lost. */
const mayCome = ({ mayHost, mayJoin, isReachable, isLost }: Site): boolean =>
  mayJoin || (mayHost && !isReachable && !isLost)

const oddSize = (copies: number, { members }: Shard, coming: number): number =>
  oddAtMost(Math.min(copies, members.length + coming - members.filter(mayCome).length))

/** Returns `count` of the members. Those go first that are damaged, silent, to be emptied, in the way of a good spread, or on busy nodes. */
function keepBest(shard: Shard, members: readonly Site[], count: number): Site[] {
  const staying = [...members]
  const sound = isSound(shard)
  const ranks = (site: Site): number[] => [
    Number(sound(site)),
    Number(site.isReachable),
    Number(site.mayHost),
    spreadPenalty(
      staying.filter((one) => one !== site),
      count,
    ),
    -site.load,
  ]
  while (staying.length > count) {
    const [worst] = staying
      .map((site) => ({ site, ranks: ranks(site) }))
      .toSorted((one, other) => compare(one.ranks, other.ranks))
    staying.splice(staying.indexOf(worst?.site as Site), 1)
  }
  return staying
}

function compare(one: readonly number[], other: readonly number[]): number {
  const at = one.findIndex((value, place) => value !== other[place])
  return at === -1 ? 0 : (one[at] ?? 0) - (other[at] ?? 0)
}
