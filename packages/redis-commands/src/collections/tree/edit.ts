// Applies any number of edits to a tree in one pass, so that each page is rewritten once.
//
// A page that falls below a quarter merges with a neighbour, if both fit into one page.
import { type PageStore, readAll, readChild } from './page-store.ts'
import {
  appendItems,
  childItem,
  EMPTY_LEAF,
  heightOf,
  type Item,
  ItemCursor,
  ITEMS_AT,
  type Patch,
  patchPage,
  UNREADABLE_PAGE,
} from '../../formats/page.ts'
import { type Growth, splitPage } from './split.ts'

/** Removes `removed` items from `rank` on, and puts `item` there. An edit that does both replaces one item and keeps its key. */
export interface Edit {
  /** The position in the tree before any of the edits. */
  readonly rank: number
  readonly removed: number
  readonly item: Item | null
}

/** An item of an inner page, with its offsets. */
interface Child {
  readonly from: number
  readonly to: number
  readonly separator: Buffer
  readonly number: number
  readonly count: number
}

interface EditedChild {
  readonly child: Child
  /** The rank of the child's first item. */
  readonly start: number
  readonly edits: readonly Edit[]
}

const REWRITE_WORK = 3
const COPIED_BYTES_PER_WORK = 1024

const childOf = ({ at, end, key, child, count }: ItemCursor): Child => ({
  from: at,
  to: end,
  separator: key,
  number: child,
  count,
})

/** Returns the new root. */
export function editRoot(store: PageStore, root: Buffer, edits: readonly Edit[], growth: Growth): Buffer {
  return rootOf(store, editPage(store, root, 0, edits, growth), growth)
}

/** Returns the root of a new tree with these items. */
export function buildRoot(store: PageStore, items: readonly Item[]): Buffer {
  store.charge(REWRITE_WORK)
  return rootOf(store, appendItems(EMPTY_LEAF, items), 'end')
}

/** Adds or removes levels until the top page has the size of a root. */
function rootOf(store: PageStore, top: Buffer, growth: Growth): Buffer {
  let page = top
  if (page.length === ITEMS_AT) return EMPTY_LEAF
  while (page.length > store.pageBytes) {
    const parts = splitPage(page, store.pageBytes, growth)
    // Stop at an inner page that cannot be split. A leaf with one large item still becomes a child, because every change rewrites the root.
    if (parts.length === 1 && heightOf(page) > 0) break
    const children = parts.map((part) => childItem(part.separator, store.add(part.page), part.count))
    page = appendItems(Buffer.of(heightOf(page) + 1), children)
  }
  return collapse(store, page)
}

/** Replaces a root by its only child. A child that is nearly full stays, because the next insertion would move it out again. */
function collapse(store: PageStore, root: Buffer): Buffer {
  if (heightOf(root) === 0) return root
  const cursor = new ItemCursor(root)
  if (!cursor.next() || cursor.end < root.length) return root
  const child = readChild(store, root, cursor.child)
  if (child.length > store.pageBytes * 0.75) return root
  store.write(cursor.child, null)
  return collapse(store, child)
}

/** Returns the new page, which may be empty or too large. `start` is the rank of its first item. */
function editPage(
  store: PageStore,
  page: Buffer,
  start: number,
  edits: readonly Edit[],
  growth: Growth,
): Buffer {
  store.charge(REWRITE_WORK + page.length / COPIED_BYTES_PER_WORK)
  if (heightOf(page) === 0) return editLeaf(page, start, edits)
  const patches: Patch[] = []
  const shrunk: number[] = []
  readAll(distribute(page, start, edits), (edited) => {
    const { from, to, separator, number } = edited.child
    const before = readChild(store, page, number)
    const after = editPage(store, before, edited.start, edited.edits, growth)
    if (after.length === ITEMS_AT) {
      store.write(number, null)
      patches.push({ from, to, item: null })
    } else if (after.length > store.pageBytes) {
      patches.push({ from, to, item: null })
      for (const item of storeSplit(store, edited.child, before, after, growth))
        patches.push({ from: to, to, item })
    } else {
      store.write(number, after)
      const count = countAfter(edited)
      if (count !== edited.child.count) patches.push({ from, to, item: childItem(separator, number, count) })
      if (isSparse(store, after) && !isSparse(store, before)) shrunk.push(number)
    }
  })
  let patched = patches.length === 0 ? page : patchPage(page, patches)
  for (const number of shrunk) patched = mergeChild(store, patched, number)
  return patched
}

function editLeaf(page: Buffer, start: number, edits: readonly Edit[]): Buffer {
  const cursor = new ItemCursor(page)
  const patches: Patch[] = []
  let reached = start
  for (const { rank, removed, item } of edits) {
    while (reached < rank && cursor.next()) reached += 1
    const from = cursor.end
    while (reached < rank + removed && cursor.next()) reached += 1
    patches.push({ from, to: cursor.end, item })
  }
  return patchPage(page, patches)
}

/** Assigns the edits to the children of an inner page. A removal goes to every child that it overlaps. */
function distribute(page: Buffer, pageStart: number, edits: readonly Edit[]): EditedChild[] {
  const edited: EditedChild[] = []
  const cursor = new ItemCursor(page)
  let next = 0
  let end = pageStart
  while (next < edits.length && cursor.next()) {
    const start = end
    const first = next
    end += cursor.count
    if ((edits[next]?.rank ?? 0) > end) continue
    while (beginsIn(edits[next], cursor, end)) next += 1
    if (next === first) continue
    edited.push({ child: childOf(cursor), start, edits: edits.slice(first, next) })
    const last = edits[next - 1]
    if (last !== undefined && last.rank + last.removed > end && cursor.end < page.length) next -= 1
  }
  if (next < edits.length) throw UNREADABLE_PAGE
  return edited
}

/** Returns true unless the edit begins after the child, whose items end before the rank `end`. */
function beginsIn(edit: Edit | undefined, child: ItemCursor, end: number): boolean {
  if (edit === undefined || edit.rank > end) return false
  if (edit.rank < end) return true
  if (edit.removed > 0 || edit.item === null) return false
  // An insertion between two children must go to the side of the separator on which a search will look for it.
  const sibling = new ItemCursor(child.page, child.end)
  return !sibling.next() || sibling.compareKey(edit.item.key) > 0
}

function countAfter({ child, start, edits }: EditedChild): number {
  let { count } = child
  for (const { rank, removed, item } of edits)
    count += (item === null ? 0 : 1) - (Math.min(rank + removed, start + child.count) - Math.max(rank, start))
  return count
}

/**
 * Splits a child, and returns the items that replace it. An unchanged part keeps the page number, or else the largest part, so that the
 * fewest bytes are logged.
 */
function storeSplit(store: PageStore, child: Child, before: Buffer, page: Buffer, growth: Growth): Item[] {
  const parts = splitPage(page, store.pageBytes, growth)
  const staying =
    parts.find((part) => part.page.equals(before)) ??
    parts.reduce((best, part) => (part.page.length > best.page.length ? part : best))
  store.write(child.number, staying.page)
  return parts.map((part, index) =>
    childItem(
      index === 0 ? child.separator : part.separator,
      part === staying ? child.number : store.add(part.page),
      part.count,
    ),
  )
}

const isSparse = (store: PageStore, page: Buffer): boolean => page.length < store.pageBytes / 4

/** Merges a child with its neighbours while it is sparse and they fit into one page. Returns the new parent. */
function mergeChild(store: PageStore, parent: Buffer, number: number): Buffer {
  store.charge(REWRITE_WORK)
  for (const [left, right] of pairsWith(parent, number)) {
    const merged = join(store, left, right)
    if (merged === null || merged.length > store.pageBytes) continue
    store.write(left.number, merged)
    store.write(right.number, null)
    const item = childItem(left.separator, left.number, left.count + right.count)
    const patched = patchPage(parent, [{ from: left.from, to: right.to, item }])
    return isSparse(store, merged) ? mergeChild(store, patched, left.number) : patched
  }
  return parent
}

/** Returns the pairs of neighbours that include the child. There are none if an earlier merge has removed the child. */
function pairsWith(parent: Buffer, number: number): [Child, Child][] {
  const pairs: [Child, Child][] = []
  const left = new ItemCursor(parent)
  const right = new ItemCursor(parent)
  right.next()
  while (left.next() && right.next())
    if (left.child === number || right.child === number) pairs.push([childOf(left), childOf(right)])
  return pairs
}

/**
 * Joins two neighbouring pages. If one is missing, it returns null instead of throwing: merging is optional, and continuing lets a single
 * fetch load the neighbours of all sparse pages.
 */
function join(store: PageStore, left: Child, right: Child): Buffer | null {
  const first = store.read(left.number)
  let second = store.read(right.number)
  if (first === null || second === null) return null
  const cursor = new ItemCursor(second)
  // Update the separator of the right page's first child. It may be stale after a deletion, and searches will use it after the merge.
  if (heightOf(second) > 0 && cursor.next())
    second = patchPage(second, [
      { from: cursor.at, to: cursor.end, item: { key: right.separator, value: cursor.value } },
    ])
  return Buffer.concat([first, second.subarray(ITEMS_AT)])
}
