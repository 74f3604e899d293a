// An item whose key is a hash or a score, followed by a name (docs/internals/collections.md, "Many members"). The prefix stays in two
// integers, because a Buffer for each key would cost more than the search for it.
import { compareBytes, compareRange, copyRange } from './byte-ranges.ts'

/** Fewer items are sorted by comparisons alone. */
const PRESORTED_ITEMS_MIN = 32

export class PrefixedItem {
  /** At most 8. */
  readonly prefixBytes: number
  /** The start of the key as two big-endian, signed words. Invariant: they hold at least the prefix, and are padded with zeros. */
  readonly high: number
  readonly low: number
  readonly name: Buffer
  /** The length of the key. Reading it from the name would miss the CPU's cache once the items are sorted. */
  readonly keyBytes: number
  value: Buffer
  /** The item's position in the caller's list. */
  readonly index: number
  /** The number of stored items before the key. `Tree.locate` sets it. */
  rank = 0
  /** The stored value, or null if the key is absent. `Tree.locate` sets it. */
  stored: Buffer | null = null

  constructor(prefixBytes: number, high: number, low: number, name: Buffer, value: Buffer, index: number) {
    this.prefixBytes = prefixBytes
    this.high = high
    this.low = low
    this.name = name
    this.keyBytes = prefixBytes + name.length
    this.value = value
    this.index = index
  }

  get key(): Buffer {
    const key = Buffer.allocUnsafe(this.keyBytes)
    this.writeKey(key, 0)
    return key
  }

  /** Returns the offset after the key. */
  writeKey(target: Buffer, at: number): number {
    const { prefixBytes, high, low, name } = this
    for (let index = 0; index < prefixBytes; index += 1) target[at + index] = byteOf(high, low, index)
    return copyRange(name, 0, name.length, target, at + prefixBytes)
  }

  /** Returns a negative number if the key in `bytes[from, to)` sorts before this item's key, and 0 if they are equal. */
  orderOf(bytes: Buffer, from: number, to: number): number {
    const { prefixBytes, high, low } = this
    for (let index = 0; index < prefixBytes; index += 1) {
      // A separator may be shorter than a prefix.
      if (from + index === to) return -1
      const difference = (bytes[from + index] ?? 0) - byteOf(high, low, index)
      if (difference !== 0) return difference
    }
    return compareRange(bytes, from + prefixBytes, to, this.name)
  }

  hasKeyOf(other: PrefixedItem | undefined): boolean {
    return other !== undefined && compareItems(this, other) === 0
  }
}

const byteOf = (high: number, low: number, index: number): number =>
  ((index < 4 ? high : low) >> (24 - 8 * (index & 3))) & 0xff

function compareItems(left: PrefixedItem, right: PrefixedItem): number {
  if (left.high !== right.high) return compareWords(left.high, right.high)
  return left.low === right.low ? compareBytes(left.name, right.name) : compareWords(left.low, right.low)
}

/** Orders two different words as unsigned numbers. */
const compareWords = (left: number, right: number): number =>
  (left ^ (1 << 31)) < (right ^ (1 << 31)) ? -1 : 1

/** Sorts items whose prefixes have one length. Items with equal keys keep their order. */
export function sortedByKey(items: readonly PrefixedItem[]): readonly PrefixedItem[] {
  if (items.length < 2) return items
  return (items.length < PRESORTED_ITEMS_MIN ? items : presorted(items)).toSorted(compareItems)
}

/**
 * Sorts by the leading bits of the prefixes, in native code. V8 then needs about one comparison for each item to finish the order. On a
 * big-endian machine this saves nothing, but does no harm.
 */
function presorted(items: readonly PrefixedItem[]): PrefixedItem[] {
  const indexMask = -1 >>> Math.clz32(items.length)
  const words = new Int32Array(2 * items.length)
  items.forEach(({ high, low }, index) => {
    words[2 * index] = (low & ~indexMask) | index
    words[2 * index + 1] = high
  })
  new BigUint64Array(words.buffer).sort()
  return items.map((item, index) => items[(words[2 * index] ?? 0) & indexMask] ?? item)
}
