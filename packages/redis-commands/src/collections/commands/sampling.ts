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
export function drawRanks(collection: Collection, count: number): number[] {
  const { length } = collection.tree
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

export function sample<Member>(
  collection: Collection,
  count: number,
  decode: (cursor: ItemCursor) => Member,
): Member[] {
  const { tree } = collection
  if (count >= tree.length) return tree.slice(0, tree.length, decode)
  return readAll(drawRanks(collection, count), (rank) => tree.at(rank, decode))
}
