// Random members, for HRANDFIELD, SRANDMEMBER, ZRANDMEMBER and SPOP.
import { keywordOf, syntaxError, parseLong } from '../../arguments.ts'
import type { Collection } from '../collection.ts'
import { readAll } from '../tree/page-store.ts'
import { type ItemCursor, NO_BYTES } from '../../formats/page.ts'
import { LONG_MAX, longOf, refuse } from './parsing.ts'

const DRAW_WORK = 0.2

/** Parses a count that may be negated without overflow. */
export function signedCountOf(argument: Buffer | undefined): number {
  if (parseLong(argument ?? NO_BYTES) === -LONG_MAX - 1n)
    refuse(`ERR value is out of range, value must between ${-LONG_MAX} and ${LONG_MAX}`)
  return longOf(argument)
}

/** Parses `[count [option]]`. The count is null if it is absent. */
export function parseSample(
  [given, keyword, extra]: readonly Buffer[],
  option: string,
): { count: number | null; hasOption: boolean } {
  if (given === undefined) return { count: null, hasOption: false }
  const count = signedCountOf(given)
  const hasOption = keyword !== undefined
  if (extra !== undefined || (hasOption && keywordOf(keyword) !== option)) syntaxError()
  if (hasOption && Math.abs(count) > LONG_MAX / 2n) refuse('ERR value is out of range')
  return { count, hasOption }
}

/** Draws up to `count` distinct ranks, or exactly `-count` ranks that may repeat. */
export function drawRanks(
  collection: Collection,
  count: number,
  length: number = collection.tree.length,
): number[] {
  if (length === 0) return []
  collection.charge(Math.abs(Math.min(count, length)) * DRAW_WORK)
  collection.reserveMembers(Math.abs(Math.min(count, length)))
  collection.expectLookups(collection.tree, Math.abs(Math.min(count, length)))
  if (count < 0) return Array.from({ length: -count }, () => collection.randomBelow(length))
  // Floyd's algorithm makes every subset equally likely, with one draw for each rank.
  const ranks = new Set<number>()
  for (let last = Math.max(0, length - count); last < length; last += 1) {
    const rank = collection.randomBelow(last + 1)
    ranks.add(ranks.has(rank) ? last : rank)
  }
  return [...ranks]
}

/** `skipped` are the ascending ranks of members that must not be drawn. */
export function sample<Member>(
  collection: Collection,
  count: number,
  decode: (cursor: ItemCursor) => Member,
  skipped: readonly number[] = [],
): Member[] {
  const { tree } = collection
  if (count >= tree.length && skipped.length === 0) return tree.slice(0, tree.length, decode)
  const ranks = drawRanks(collection, count, tree.length - skipped.length)
  return readAll(ranks, (rank) => tree.at(rank + skippedBefore(rank, skipped), decode))
}

/** `rank` counts only the members that are not skipped. */
function skippedBefore(rank: number, skipped: readonly number[]): number {
  let [low, high] = [0, skipped.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((skipped[middle] ?? 0) - middle <= rank) low = middle + 1
    else high = middle
  }
  return low
}
