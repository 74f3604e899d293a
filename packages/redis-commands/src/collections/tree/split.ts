// Splits a page that has grown too large.
//
// A large member gets a page of its own. A separator is as long as the common prefix of two neighbours, and an inner page may need three.
// Members of a sorted set with the same score must therefore differ within 256 KiB.
import { copyRange } from '../../formats/byte-ranges.ts'
import { heightOf, ItemCursor, ITEMS_AT, NO_BYTES } from '../../formats/page.ts'

/** Where a tree grows. A queue grows only at one end, so its pages would stay half empty if they were split evenly. */
export type Growth = 'start' | 'middle' | 'end'

export interface SplitPage {
  /** Empty for the first page. */
  readonly separator: Buffer
  readonly page: Buffer
  /** The number of items in the leaves at or below the page. */
  readonly count: number
}

/** Returns pages of at most `pageBytes`. Only a leaf with one item, or an inner page with up to three, can be larger. */
export function splitPage(page: Buffer, pageBytes: number, growth: Growth): SplitPage[] {
  const isLeaf = heightOf(page) === 0
  const sizes: number[] = []
  for (const cursor = new ItemCursor(page); cursor.next();) sizes.push(cursor.end - cursor.at)
  const room = pageBytes - ITEMS_AT
  const target = growth === 'middle' ? page.length / Math.ceil(page.length / room) : room
  // If a split could leave an inner page with one child, long separators would add a level to the tree at every insertion.
  const itemsMin = isLeaf ? 1 : 2
  const lengths =
    growth === 'start'
      ? groupLengths(sizes.toReversed(), target, room, itemsMin).toReversed()
      : groupLengths(sizes, target, room, itemsMin)

  const cursor = new ItemCursor(page)
  return lengths.map((length, index) => {
    const { end: from, key: previous } = cursor
    let separator = NO_BYTES
    let count = 0
    for (let taken = 0; taken < length; taken += 1) {
      cursor.next()
      if (taken === 0 && index > 0) separator = isLeaf ? shortestSeparator(previous, cursor.key) : cursor.key
      count += isLeaf ? 1 : cursor.count
    }
    const part = Buffer.allocUnsafe(ITEMS_AT + cursor.end - from)
    part[0] = heightOf(page)
    copyRange(page, from, cursor.end, part, ITEMS_AT)
    return { separator, page: part, count }
  })
}

/** Returns how many items each page gets. A page ends when it has reached `target`, or before it would exceed `room`. */
function groupLengths(sizes: readonly number[], target: number, room: number, itemsMin: number): number[] {
  const lengths: number[] = []
  let length = 0
  let bytes = 0
  sizes.forEach((size, index) => {
    const remaining = sizes.length - index
    // The last `itemsMin` items stay together.
    const needed = remaining === itemsMin ? size + (sizes[index + 1] ?? 0) : size
    if (length >= itemsMin && remaining >= itemsMin && (bytes >= target || bytes + needed > room)) {
      lengths.push(length)
      length = bytes = 0
    }
    length += 1
    bytes += size
  })
  return [...lengths, length]
}

/** Returns the shortest prefix of `next` that sorts after `previous`. */
function shortestSeparator(previous: Buffer, next: Buffer): Buffer {
  let common = 0
  while (common < previous.length && previous[common] === next[common]) common += 1
  return next.subarray(0, common + 1)
}
