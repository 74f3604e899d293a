// Finds any number of keys in one pass over a tree, so that each page is read once.
import { compareRange, wordAt } from '../../formats/byte-ranges.ts'
import { countBefore, heightOf, ItemCursor, UNREADABLE_PAGE } from '../../formats/page.ts'
import type { PrefixedItem } from '../../formats/prefixed-item.ts'
import { childOrNull, type PageStore } from './page-store.ts'

export const SEARCH_WORK = 0.6
const ONE_BYTE_LENGTH_MAX = 0x7f

/**
 * Sets `rank` and `stored` of the sorted items `[from, to)`. `start` is the rank of the page's first item. Returns false if a page is
 * missing, but asks for all others first, so that the leader fetches them together.
 */
export function searchPage(
  store: PageStore,
  page: Buffer,
  start: number,
  items: readonly PrefixedItem[],
  from: number,
  to: number,
): boolean {
  store.charge(SEARCH_WORK)
  if (heightOf(page) === 0) {
    searchLeaf(page, start, items, from, to)
    return true
  }
  const child = new ItemCursor(page)
  const sibling = new ItemCursor(page)
  if (!sibling.next()) throw UNREADABLE_PAGE
  let isComplete = true
  for (let first = from, rank = start + skipSmaller(sibling, items[from]); first < to;) {
    const { at, count } = sibling
    let end = sibling.next() ? first : to
    while (end < to && (items[end]?.orderOf(page, sibling.keyAt, sibling.valueAt) ?? 0) > 0) end += 1
    if (end > first) {
      child.end = at
      child.next()
      const below = childOrNull(store, page, child.child)
      if (below === null || !searchPage(store, below, rank, items, first, end)) isComplete = false
    }
    first = end
    rank += count
  }
  return isComplete
}

function searchLeaf(
  page: Buffer,
  start: number,
  items: readonly PrefixedItem[],
  from: number,
  to: number,
): void {
  const cursor = new ItemCursor(page)
  let hasItem = cursor.next()
  for (let index = from, rank = start; index < to; index += 1) {
    const item = items[index]
    if (item === undefined) return
    if (hasItem) rank += skipSmaller(cursor, item)
    let order = -1
    while (hasItem && (order = item.orderOf(page, cursor.keyAt, cursor.valueAt)) < 0) {
      hasItem = cursor.next()
      rank += 1
    }
    item.rank = rank
    item.stored = order === 0 ? cursor.value : null
  }
}

/**
 * Moves the cursor on for as long as a comparison of words shows that the next key sorts before the item's. Returns the number of members
 * that it has passed. The words may reach beyond a short key: if they decide only there, that key is a prefix of the item's.
 */
function skipSmaller(cursor: ItemCursor, item: PrefixedItem | undefined): number {
  if (item === undefined) return 0
  const { page } = cursor
  const { high } = item
  const isLeaf = heightOf(page) === 0
  let { at, end } = cursor
  let passed = 0
  while (end + 2 < page.length) {
    const keyLength = page[end] ?? 0
    const valueLength = page[end + 1] ?? 0
    const next = end + 2 + keyLength + valueLength
    if ((keyLength | valueLength) > ONE_BYTE_LENGTH_MAX || next > page.length) break
    const word = wordAt(page, end + 2)
    if (word === high ? !isRestSmaller(page, end + 2, keyLength, item) : word >>> 0 > high >>> 0) break
    passed += isLeaf ? 1 : countBefore(page, end)
    at = end
    end = next
  }
  cursor.end = at
  cursor.next()
  return passed
}

/** Compares a key whose first word equals the item's. Returns false if in doubt. */
function isRestSmaller(
  page: Buffer,
  keyAt: number,
  keyLength: number,
  { low, prefixBytes, name }: PrefixedItem,
): boolean {
  const word = wordAt(page, keyAt + 4)
  if (word !== low) return word >>> 0 < low >>> 0
  return (
    keyLength >= 8 &&
    compareRange(page, keyAt + prefixBytes, keyAt + keyLength, name, prefixBytes === 0 ? 8 : 0) < 0
  )
}

/** Asks for all pages below this one. Returns false if any is missing. */
export function readPages(store: PageStore, page: Buffer): boolean {
  if (heightOf(page) === 0) return true
  let isComplete = true
  for (const cursor = new ItemCursor(page); cursor.next();) {
    const child = childOrNull(store, page, cursor.child)
    if (child === null || !readPages(store, child)) isComplete = false
  }
  return isComplete
}
