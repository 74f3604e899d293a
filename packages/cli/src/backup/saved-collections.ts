// Finds the Redis collections in a backup, and joins each head with its pages (docs/reference/backup-format.md).
import {
  type CollectionHeader,
  collectionIdOf,
  type CopiedEntry,
  deadlineSummaryAt,
  decodeCollectionHeader,
  decodeOwnerRecord,
  isCollectionHead,
  isCollectionKey,
  isLongKey,
  isOwnerKey,
  limits,
  pinnedDatabaseOf,
  slotOf,
  mapKeyOf,
} from '@quorate/protocol'
import type { Selection } from './selection.ts'
import type { Source } from './source.ts'

export interface SavedCollection {
  readonly head: CopiedEntry
  /** Null if the file lacks the pages. The iterator is valid only until the next collection is requested. */
  readonly pages: AsyncIterable<CopiedEntry> | null
}

/** Returns null unless the entry is the head of a collection. */
export const headerOf = ({ key, value }: CopiedEntry): CollectionHeader | null =>
  isCollectionHead(value, 1) && !isCollectionKey(key) ? decodeCollectionHeader(value.subarray(1)) : null

export const pageBytesOf = (entry: CopiedEntry): number => headerOf(entry)?.pageBytes ?? 0

/** Counts entries as a user does: a collection is one, without its pages and its owner record. */
export const countWithoutPages = (entries: readonly CopiedEntry[]): number =>
  entries.reduce((count, { key }) => count + (isCollectionKey(key) ? 0 : 1), 0)

/** Returns true for an entry that needs backup format 2: a part of a collection, or a key of a pinned database. */
export const needsPrograms = ({ key, value }: CopiedEntry): boolean =>
  isCollectionHead(value, 1) || isCollectionKey(key) || pinnedDatabaseOf(key) !== undefined

/** Returns true for an entry that needs backup format 3: it has a long key, or is an owner record that names one. */
export function hasLongKey({ key, value }: CopiedEntry): boolean {
  const owner =
    value.length > limits.shortKeyBytes && isOwnerKey(key) ? decodeOwnerRecord(value.subarray(1)) : null
  return isLongKey(owner?.key ?? key)
}

/** Returns true for an entry that needs backup format 5. */
export const hasFieldDeadlines = ({ value }: CopiedEntry): boolean => deadlineSummaryAt(value, 1) !== null

const hexOf = (id: Uint8Array): string => Buffer.from(id).toString('hex')
const idOf = ({ key }: CopiedEntry): string => hexOf(collectionIdOf(key))

/** Returns the key that an owner record names, or null if the collection is dead. */
function ownerOf({ value }: CopiedEntry): Uint8Array | null {
  const owner = decodeOwnerRecord(value.subarray(1))
  return owner === null || owner.isDead ? null : owner.key
}

/**
 * Returns a filter for the entries of one shard copy, which selects pages by the key that their owner record names. It must see the entries
 * in order: the owner records of a slot sort before its pages. The keys of Redis databases sort before both, so the filter also drops the
 * pages of their flushed, deleted and expired collections, which the cluster frees only later.
 */
export function withPagesOf(select: Selection): (entry: CopiedEntry) => boolean {
  const heads = new Set<string>()
  const ids = new Set<string>()
  let slot = -1
  return (entry) => {
    const header = pageBytesOf(entry) > 0 ? headerOf(entry) : null
    if (header === null && !isCollectionKey(entry.key)) return select(entry) === null
    if (slotOf(entry.key) !== slot) for (const seen of [heads, ids]) seen.clear()
    slot = slotOf(entry.key)
    if (header !== null) {
      heads.add(hexOf(header.id) + mapKeyOf(entry.key))
      return select(entry) === null
    }
    const key = isOwnerKey(entry.key) ? ownerOf(entry) : null
    const mayHaveHead =
      key !== null && (Buffer.compare(key, entry.key) > 0 || heads.has(idOf(entry) + mapKeyOf(key)))
    if (mayHaveHead && select({ ...entry, key }) === null) ids.add(idOf(entry))
    return ids.has(idOf(entry))
  }
}

/**
 * Yields the wanted collections that have pages. A head can sort before or after its pages, so the file is read with two cursors, and the
 * heads of one slot are kept in memory. Pages without a head are garbage that the cluster had not collected yet, and are skipped.
 */
export async function* pagedCollections(
  source: Pick<Source, 'items'>,
  parts: readonly boolean[],
  isWanted: (head: CopiedEntry) => boolean,
): AsyncGenerator<SavedCollection> {
  const heads = new EntryCursor(source, parts, (entry) => pageBytesOf(entry) > 0 && isWanted(entry))
  const rows = new EntryCursor(source, parts, ({ key }) => isCollectionKey(key))
  for (let first = await heads.peek(); first !== null; first = await heads.peek()) {
    const { position } = first
    const byKey = new Map<string, CopiedEntry>()
    // Copy each head, because a view would keep a whole chunk of the file in memory.
    for await (const head of heads.take(position, () => true))
      byKey.set(mapKeyOf(head.key), { ...head, key: Buffer.from(head.key), value: Buffer.from(head.value) })
    yield* joinSlot(byKey, rows, position)
  }
}

async function* joinSlot(
  byKey: Map<string, CopiedEntry>,
  rows: EntryCursor,
  position: number,
): AsyncGenerator<SavedCollection> {
  // Match pages to a head only if their owner record names its key, because any client can write a value that looks like the head of
  // someone else's collection.
  const byId = new Map<string, CopiedEntry>()
  for await (const owner of rows.take(position, ({ key }) => isOwnerKey(key))) {
    const key = ownerOf(owner)
    const head = key === null ? undefined : byKey.get(mapKeyOf(key))
    const header = head === undefined ? null : headerOf(head)
    if (head !== undefined && header !== null && hexOf(header.id) === idOf(owner)) byId.set(idOf(owner), head)
  }
  for (let next = await rows.peek(); next?.position === position; next = await rows.peek()) {
    const id = idOf(next.entry)
    const head = byId.get(id)
    if (head === undefined) rows.skip()
    else {
      byId.delete(id)
      byKey.delete(mapKeyOf(head.key))
      yield { head, pages: rows.take(position, (page) => idOf(page) === id) }
    }
  }
  for (const head of byKey.values()) yield { head, pages: null }
}

interface PositionedEntry {
  /** Identifies the entry's part and slot, and ascends through the file. */
  readonly position: number
  readonly entry: CopiedEntry
}

/** Reads the matching entries of the complete parts. */
class EntryCursor {
  readonly #entries: AsyncIterator<PositionedEntry, null>
  #next: PositionedEntry | null = null

  constructor(
    source: Pick<Source, 'items'>,
    parts: readonly boolean[],
    matches: (entry: CopiedEntry) => boolean,
  ) {
    this.#entries = (async function* () {
      let part = -1
      for await (const item of source.items()) {
        if (item.type === 'part') part += 1
        if (item.type !== 'entries' || parts[part] !== true) continue
        for (const entry of item.entries)
          if (matches(entry)) yield { position: part * limits.slots + slotOf(entry.key), entry }
      }
      return null
    })()
  }

  /** Resolves with null at the end of the file. */
  async peek(): Promise<PositionedEntry | null> {
    this.#next ??= (await this.#entries.next()).value ?? null
    return this.#next
  }

  skip(): void {
    this.#next = null
  }

  /** Skips to `position`, and yields the entries there until one fails the test. */
  async *take(position: number, test: (entry: CopiedEntry) => boolean): AsyncGenerator<CopiedEntry> {
    for (let next = await this.peek(); next !== null && next.position <= position; next = await this.peek()) {
      if (next.position === position && !test(next.entry)) return
      this.skip()
      if (next.position === position) yield next.entry
    }
  }
}
