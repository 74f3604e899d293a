// Finds any number of keys in one pass over a tree, so that each page is read once.
import { heightOf, ItemCursor, UNREADABLE_PAGE } from '../../formats/page.ts'
import type { PrefixedItem } from '../../formats/prefixed-item.ts'
import { childOrNull, type PageStore } from './page-store.ts'

export const SEARCH_WORK = 0.6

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
  for (let first = from, rank = start; first < to;) {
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
    let order = -1
    while (hasItem && (order = item.orderOf(page, cursor.keyAt, cursor.valueAt)) < 0) {
      hasItem = cursor.next()
      rank += 1
    }
    item.rank = rank
    item.stored = order === 0 ? cursor.value : null
  }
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
