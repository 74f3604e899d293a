// Replies with a long range of members, without an object for each. It encodes an ascending range of short members straight from its pages.
import type { PackedReply } from '@quorate/protocol'
import { heightOf, type ItemCursor, UNREADABLE_PAGE } from '../../formats/page.ts'
import { COPIED_BYTES_MAX, ReplyPacker } from '../../formats/reply-packer.ts'
import type { Collection } from '../collection.ts'
import type { Dictionary } from '../dictionary.ts'
import type { CollectionHost } from '../host.ts'
import { formatScore, readScore, SCORE_BYTES } from '../score.ts'
import type { Ranks } from './parsing.ts'

/** Fewer members do not pay for the packer's memory. */
const PACKED_MEMBERS_MIN = 64
const PACK_WORK = { array: 0.15, set: 0.15, map: 0.3, pairs: 0.3 }
const FRACTION_WORK = 0.75

type Pack = (packer: ReplyPacker, cursor: ItemCursor) => void

/** Returns null if the caller must decode the members. Scripts need them decoded, and so does the Redis port, which reads only heads. */
export function packedRange(
  host: CollectionHost,
  { tree, memberBytes }: Collection,
  [from, to]: Ranks,
  aggregate: PackedReply['aggregate'],
  pack: Pack,
): PackedReply | null {
  if (to - from < PACKED_MEMBERS_MIN || memberBytes > COPIED_BYTES_MAX) return null
  if (host.isInScript || heightOf(tree.root) === 0) return null
  host.charge((to - from) * PACK_WORK[aggregate])
  host.reserveMembers(to - from)
  const packer = new ReplyPacker()
  tree.forEach(from, to, (cursor) => pack(packer, cursor))
  return packer.finish(aggregate)
}

/** Packs all names of a dictionary, and for a map also the values. */
export const packedDictionary = (
  host: CollectionHost,
  { collection, length, prefixBytes }: Dictionary,
  aggregate: 'array' | 'set' | 'map',
): PackedReply | null =>
  packedRange(host, collection, [0, length], aggregate, (packer, cursor) => {
    packName(packer, cursor, prefixBytes)
    if (aggregate === 'map') packValue(packer, cursor)
  })

export const packValue: Pack = (packer, { page, valueAt, end }) => packer.bulk(page, valueAt, end)

export const packedScoredMembers = (
  host: CollectionHost,
  collection: Collection,
  ranks: Ranks,
  hasScores: boolean,
): PackedReply | null =>
  packedRange(host, collection, ranks, hasScores ? 'pairs' : 'array', (packer, cursor) => {
    packName(packer, cursor, SCORE_BYTES)
    if (!hasScores) return
    const score = readScore(cursor.page, cursor.keyAt)
    if (!Number.isSafeInteger(score)) host.charge(FRACTION_WORK)
    packer.double(formatScore(score))
  })

function packName(packer: ReplyPacker, { page, keyAt, valueAt }: ItemCursor, prefixBytes: number): void {
  if (keyAt + prefixBytes > valueAt) throw UNREADABLE_PAGE
  packer.bulk(page, keyAt + prefixBytes, valueAt)
}
