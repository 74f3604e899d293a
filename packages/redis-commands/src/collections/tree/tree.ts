// A B+tree that finds items by key or by rank (docs/internals/collections.md, "Pages"). Keys are ordered by their bytes. A tree whose keys
// are all empty is a plain sequence.
import { PrefixedItem, sortedByKey } from '../../formats/prefixed-item.ts'
import { buildRoot, type Edit, editRoot } from './edit.ts'
import { readPages, SEARCH_WORK, searchPage } from './search.ts'
import { type PageStore, readAll, readChild } from './page-store.ts'
import { compareBytes, wordAt } from '../../formats/byte-ranges.ts'
import { EMPTY_LEAF, heightOf, type Item, ItemCursor, NO_BYTES, UNREADABLE_PAGE } from '../../formats/page.ts'

export interface RankedValue {
  /** The number of items before the key. */
  readonly rank: number
  /** Null if the key is absent. */
  readonly value: Buffer | null
}

export const SORT_WORK = 0.6
const VISIT_WORK = 0.03
export const DECODE_WORK = 0.3
const EDIT_WORK = 0.4
/** The least work of reading an item and inserting it into another tree. */
export const COPY_WORK: number = DECODE_WORK + EDIT_WORK

/** Ends a visit early. */
const STOPPED = new Error('the visitor has stopped')

export class Tree {
  #store: PageStore
  root: Buffer
  /** The number of items in all leaves. */
  length: number

  constructor(store: PageStore, root: Buffer, length: number) {
    this.#store = store
    this.root = root
    this.length = length
  }

  /** Empties the tree without deleting its pages, and goes on in another store. */
  reset(store: PageStore): void {
    this.#store = store
    this.root = EMPTY_LEAF
    this.length = 0
  }

  seek(key: Buffer): RankedValue {
    const { rank, stored } = this.locateOne(
      new PrefixedItem(0, wordAt(key, 0), wordAt(key, 4), key, NO_BYTES, 0),
    )
    return { rank, value: stored }
  }

  locateOne(item: PrefixedItem): PrefixedItem {
    this.locate([item])
    return item
  }

  /** Sets `rank` and `stored` of new items, and returns them in the order of their keys. Items with equal keys keep their order. */
  locate(items: readonly PrefixedItem[]): readonly PrefixedItem[] {
    if (items.length === 0) return items
    if (items.length > 1) this.#store.charge((items.length - 1) * SORT_WORK)
    const sorted = sortedByKey(items)
    if (!searchPage(this.#store, this.root, 0, sorted, 0, sorted.length)) throw UNREADABLE_PAGE
    return sorted
  }

  /** Throws unless all pages are in memory. */
  readPages(): void {
    if (!readPages(this.#store, this.root)) throw UNREADABLE_PAGE
  }

  /** Visits the items with the ranks `[from, to)`, which must exist. The cursor is valid only during the call. */
  forEach(from: number, to: number, visit: (cursor: ItemCursor, rank: number) => void): void {
    if (from >= to) return
    this.#store.charge((to - from) * VISIT_WORK)
    this.#visit(this.root, 0, from, to, visit)
  }

  /** Like `forEach`, but ends when `visit` returns false, and reads no further page. */
  forEachWhile(from: number, to: number, visit: (cursor: ItemCursor) => boolean): void {
    let next = from
    try {
      this.forEach(from, to, (cursor, rank) => {
        // After a missing page, `forEach` continues only to ask for the other pages, and then throws.
        if (rank !== next) return
        next += 1
        this.#store.charge(DECODE_WORK)
        if (!visit(cursor)) throw STOPPED
      })
    } catch (error) {
      if (error !== STOPPED) throw error
    }
  }

  slice<Decoded>(from: number, to: number, decode: (cursor: ItemCursor) => Decoded): Decoded[] {
    const decoded: Decoded[] = []
    this.#store.charge(Math.max(0, to - from) * DECODE_WORK)
    this.#store.reserveMembers?.(Math.max(0, to - from))
    this.forEach(from, to, (cursor) => decoded.push(decode(cursor)))
    return decoded
  }

  at<Decoded>(rank: number, decode: (cursor: ItemCursor) => Decoded): Decoded {
    const [decoded] = this.slice(rank, rank + 1, decode)
    if (decoded === undefined) throw UNREADABLE_PAGE
    return decoded
  }

  /** Applies edits that do not overlap, and are in the order of `compareEdits`. After an exception, discard the tree and its store. */
  edit(edits: readonly Edit[]): void {
    if (edits.length === 0) return
    this.#store.charge(edits.length * EDIT_WORK)
    const growth = edits[0]?.rank === this.length ? 'end' : edits.at(-1)?.rank === 0 ? 'start' : 'middle'
    this.root = editRoot(this.#store, this.root, edits, growth)
    for (const { removed, item } of edits) this.length += (item === null ? 0 : 1) - removed
  }

  insert(rank: number, items: readonly Item[]): void {
    if (this.length > 0 || items.length === 0)
      return this.edit(items.map((item) => ({ rank, removed: 0, item })))
    this.#store.charge(items.length * EDIT_WORK)
    this.root = buildRoot(this.#store, items)
    this.length = items.length
  }

  /** Adds or replaces items that `locate` has returned. Their keys must be distinct. */
  put(items: readonly PrefixedItem[]): void {
    if (this.length === 0) this.insert(0, items)
    else this.edit(items.map((item) => ({ rank: item.rank, removed: item.stored === null ? 0 : 1, item })))
  }

  remove(from: number, to: number): void {
    if (from < to) this.edit([{ rank: from, removed: to - from, item: null }])
  }

  /** Removes the items at the ranks, which may repeat and be in any order. Returns how many it removed. */
  removeEach(ranks: readonly number[]): number {
    const edits = ranks
      .toSorted((left, right) => left - right)
      .filter((rank, at, sorted) => at === 0 || rank !== sorted[at - 1])
      .map(removalAt)
    this.edit(edits)
    return edits.length
  }

  #visit(
    page: Buffer,
    start: number,
    from: number,
    to: number,
    visit: (cursor: ItemCursor, rank: number) => void,
  ): void {
    this.#store.charge(SEARCH_WORK)
    const cursor = new ItemCursor(page)
    let rank = start
    if (heightOf(page) === 0) {
      for (; rank < to && cursor.next(); rank += 1) if (rank >= from) visit(cursor, rank)
    } else {
      const children: { number: number; start: number; end: number }[] = []
      while (rank < to && cursor.next()) {
        const end = rank + cursor.count
        if (end > from) children.push({ number: cursor.child, start: rank, end })
        rank = end
      }
      readAll(children, (child) =>
        this.#visit(
          readChild(this.#store, page, child.number),
          child.start,
          from,
          Math.min(to, child.end),
          visit,
        ),
      )
    }
    if (rank < to) throw UNREADABLE_PAGE
  }
}

/** Orders edits by rank. At one rank, insertions come first, in the order of their keys. */
export const compareEdits = (left: Edit, right: Edit): number =>
  left.rank - right.rank ||
  left.removed - right.removed ||
  compareBytes(left.item?.key ?? NO_BYTES, right.item?.key ?? NO_BYTES)

export const removalAt = (rank: number): Edit => ({ rank, removed: 1, item: null })
