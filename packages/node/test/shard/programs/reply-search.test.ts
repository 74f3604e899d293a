// A new leader evicts nothing until it has found the stored replies, so that search must be short.
import { COLLECTION_ID_BYTES, encodeOwnerRecord, ownerKey, slotOf, startsWith } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import type { SlotRows } from '../../../src/shard/moving-shard.ts'
import { findReplies } from '../../../src/shard/programs/large/reply-search.ts'
import { newReplyId, replyRows } from '../../../src/shard/programs/large/stored-reply.ts'
import { bytes, put } from '../../support/program-world.ts'

const SLOTS = [3, 7]
const COLLECTIONS = 10_000

it('the search finds all replies of a slot, and reads few of its collections', async () => {
  const random = createSeededRandom(1)
  const record = encodeOwnerRecord({ key: bytes('list'), isDead: false, keepUntil: 0 })
  const collectionId = () => Uint8Array.from({ length: COLLECTION_ID_BYTES }, () => 256 * random.next())
  const reply = (slot: number) =>
    replyRows({ now: 1, slot }, { id: newReplyId(random), mayDrop: true }, bytes('key'), bytes('reply'))
  const rows = SLOTS.flatMap((slot) =>
    [
      ...Array.from({ length: COLLECTIONS }, () => put(ownerKey(slot, collectionId()), record)),
      ...Array.from({ length: 10 }, () => reply(slot)).flat(),
    ].toSorted((left, right) => Buffer.compare(left.key, right.key)),
  )
  let rowsRead = 0
  const entries = async ({ slots, after, prefix, limit }: SlotRows) => {
    expect(slots).not.toEqual([])
    const page = rows
      .filter(({ key }) => startsWith(key, prefix) && slots.includes(slotOf(key)))
      .filter(({ key }) => slotOf(key) > slots[0] || Buffer.compare(key, after) > 0)
      .slice(0, limit)
    rowsRead += page.length
    const last = page[limit - 1]?.key
    return { entries: page, next: last === undefined ? null : { slot: slotOf(last), after: last } }
  }
  const found: number[] = []
  for await (const { slot } of findReplies({ moving: { entries }, pause: async () => true }, SLOTS))
    found.push(slot)
  expect(found).toEqual(SLOTS.flatMap((slot) => Array.from({ length: 10 }, () => slot)))
  expect(rowsRead).toBeLessThan(COLLECTIONS / 4)
})
