// Finds and measures the stored replies that an earlier leader or a slot move has left (docs/internals/programs.md, "Replies").
import {
  collectionIdOf,
  compareBytes,
  decodeOwnerRecord,
  isCollectionKey,
  isOwnerKey,
  OWNER_PREFIX,
  ownerKey,
  pagePrefix,
  slotOf,
  type StagedEntry,
} from '@quorate/protocol'
import { type MovingShard, noKey, type RowCursor } from '../../moving-shard.ts'
import { entryBytes } from '../program-growth.ts'
import { isDroppableMark, pageCountOf, REPLY_ID_MAX, type ReplyRows } from './stored-reply.ts'

/** The maximum number of rows and of slots in one step. */
const ROWS = 1_024
const SLOTS = 256

export interface FoundReply extends ReplyRows {
  readonly slot: number
}

export interface ReplySearchDeps {
  readonly moving: Pick<MovingShard, 'entries'>
  /** Resolves when the next step may begin, or with false if the search is no longer needed. */
  readonly pause: () => Promise<boolean>
}

/** `slots` are in ascending order. No row of their replies may be deleted meanwhile, or a size would be too high. */
export async function* findReplies(
  deps: ReplySearchDeps,
  slots: readonly number[],
): AsyncGenerator<FoundReply> {
  for await (const row of rowsOf(deps, slots, OWNER_PREFIX, skipCollections)) {
    const owner =
      isOwnerKey(row.key) && row.value.type === 'bytes' ? decodeOwnerRecord(row.value.bytes) : null
    if (owner === null || owner.keepUntil === 0) continue
    const reply = await measure(deps, row, owner.isDead)
    if (reply !== null) yield reply
  }
}

/** Leaves a slot after its last possible reply. A database is one slot with any number of collections, and eviction waits for the search. */
function skipCollections(next: RowCursor): RowCursor {
  const isPastReplies = compareBytes(next.after, ownerKey(next.slot, REPLY_ID_MAX)) >= 0
  return isPastReplies ? { slot: next.slot + 1, after: noKey } : next
}

/**
 * Returns null for the pages of a running restore. Dead pages may have lost their header already. They are taken for a reply, because the
 * collector is about to free them in any case.
 */
async function measure(
  deps: ReplySearchDeps,
  owner: StagedEntry,
  isDead: boolean,
): Promise<FoundReply | null> {
  const [slot, id] = [slotOf(owner.key), Uint8Array.from(collectionIdOf(owner.key))]
  let [bytes, rows, mayDrop] = [entryBytes(owner.key, owner), 0, false]
  let pages: number | null = null
  for await (const row of rowsOf(deps, [slot], pagePrefix(slot, id))) {
    if (!isCollectionKey(row.key)) continue
    if (rows === 0) pages = pageCountOf(row.value)
    if (pages === null && !isDead) return null
    mayDrop = pages !== null && rows > pages && isDroppableMark(row.value)
    bytes += entryBytes(row.key, row)
    rows += 1
  }
  return pages === null && !isDead ? null : { slot, id, bytes, mayDrop }
}

async function* rowsOf(
  { moving, pause }: ReplySearchDeps,
  all: readonly number[],
  prefix: Uint8Array,
  skip = (next: RowCursor): RowCursor => next,
): AsyncGenerator<StagedEntry> {
  for (let at = 0; at < all.length; at += SLOTS) {
    const some = all.slice(at, at + SLOTS)
    for (let from: RowCursor = { slot: 0, after: noKey }; ;) {
      const { slot: first, after } = from
      const range = { slots: some.filter((slot) => slot >= first), after, prefix, limit: ROWS }
      if (range.slots.length === 0) break
      const page = (await pause()) ? await moving.entries(range) : null
      if (page === null) return
      yield* page.entries
      if (page.next === null) break
      from = skip(page.next)
    }
  }
}
