// The bytes of one page of a tree (docs/internals/collections.md, "Pages"). A page is never changed in place, so views of it stay valid.
//
// Commands search and patch these bytes without decoding the page.
import { bufferView } from '@quorate/protocol'
import { compareRange, copyRange } from './byte-ranges.ts'
import { PrefixedItem } from './prefixed-item.ts'

export interface Item {
  readonly key: Buffer
  readonly value: Buffer
}

/** Replaces the bytes `[from, to)` of a page, which are whole items. */
export interface Patch {
  readonly from: number
  readonly to: number
  readonly item: Item | null
}

/** Thrown for a page that is missing or malformed. */
export class UnreadablePageError extends Error {}

/** A shared error instance. A command can miss thousands of pages that are still on disk, and each stack trace costs microseconds. */
export const UNREADABLE_PAGE: UnreadablePageError = new UnreadablePageError('a page is missing or malformed')

export const NO_BYTES: Buffer = Buffer.alloc(0)
/** The items follow one byte with the page's height, which is 0 for a leaf. */
export const ITEMS_AT = 1
export const EMPTY_LEAF: Buffer = Buffer.of(0)

const MOVED_BYTES_MAX = 4_096
const PAGE_NUMBER_BYTES = 6
const CHILD_BYTES = PAGE_NUMBER_BYTES + 4

export const heightOf = (page: Buffer): number => page[0] ?? 0

/** Steps through the items of a page without allocating. An item is `keyLength varint | valueLength varint | key | value`. */
export class ItemCursor {
  readonly page: Buffer
  at = 0
  keyAt = 0
  valueAt = 0
  end = 0
  /** Caches `page.buffer`, because V8 does not inline that getter. */
  #memory: ArrayBufferLike | null = null

  /** The first `next()` moves to the item at the offset `start`. */
  constructor(page: Buffer, start: number = ITEMS_AT) {
    this.page = page
    this.end = start
  }

  next(): boolean {
    const { page, end } = this
    if (end >= page.length) return false
    let keyLength = page[end] ?? 0
    let valueLength = page[end + 1] ?? 0
    this.at = end
    this.keyAt = end + 2
    if ((keyLength | valueLength) >= 0x80) {
      this.keyAt = end
      keyLength = this.#readLength()
      valueLength = this.#readLength()
    }
    this.valueAt = this.keyAt + keyLength
    this.end = this.valueAt + valueLength
    if (this.end > page.length) throw UNREADABLE_PAGE
    return true
  }

  /** Works like `page.subarray`. */
  view(from: number, to: number): Buffer {
    if (from > to) throw UNREADABLE_PAGE
    return bufferView((this.#memory ??= this.page.buffer), this.page.byteOffset + from, to - from)
  }

  get key(): Buffer {
    return this.keyAt === this.valueAt ? NO_BYTES : this.view(this.keyAt, this.valueAt)
  }

  get value(): Buffer {
    return this.valueAt === this.end ? NO_BYTES : this.view(this.valueAt, this.end)
  }

  /** In an inner page: the child's page number. */
  get child(): number {
    if (this.end - this.valueAt !== CHILD_BYTES) throw UNREADABLE_PAGE
    return this.page.readUIntLE(this.valueAt, PAGE_NUMBER_BYTES)
  }

  /** In an inner page: the number of items in the leaves below the child. */
  get count(): number {
    return countBefore(this.page, this.end)
  }

  /** Returns a negative number if the item's key sorts before `key`, and 0 if they are equal. */
  compareKey(key: Buffer): number {
    return compareRange(this.page, this.keyAt, this.valueAt, key)
  }

  /** Returns true if the item's key, without its first `skipped` bytes, equals `key`. */
  hasKey(key: Buffer, skipped: number): boolean {
    const from = this.keyAt + skipped
    return this.valueAt - from === key.length && compareRange(this.page, from, this.valueAt, key) === 0
  }

  hasValue(value: Buffer): boolean {
    return (
      this.end - this.valueAt === value.length && compareRange(this.page, this.valueAt, this.end, value) === 0
    )
  }

  #readLength(): number {
    let length = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.page[this.keyAt] ?? 0
      this.keyAt += 1
      length |= (byte & 0x7f) << shift
      if (byte < 0x80) return length
    }
    throw UNREADABLE_PAGE
  }
}

/** Returns `ItemCursor.count` of the item that ends at this offset. */
export function countBefore(page: Buffer, end: number): number {
  const low = (page[end - 4] ?? 0) | ((page[end - 3] ?? 0) << 8) | ((page[end - 2] ?? 0) << 16)
  return low + (page[end - 1] ?? 0) * 0x1_00_00_00
}

export const itemOf = ({ key, value }: ItemCursor): Item => ({ key, value })

/** Makes the item of an inner page. No key below the child sorts before `separator`, unless the child is the page's first. */
export function childItem(separator: Buffer, number: number, count: number): Item {
  const value = Buffer.allocUnsafe(CHILD_BYTES)
  value.writeUIntLE(number, 0, PAGE_NUMBER_BYTES)
  value.writeUInt32LE(count, PAGE_NUMBER_BYTES)
  return { key: separator, value }
}

const keyBytes = (item: Item): number => (item instanceof PrefixedItem ? item.keyBytes : item.key.length)

export function itemBytes(item: Item): number {
  const keyLength = keyBytes(item)
  const valueLength = item.value.length
  return lengthBytes(keyLength) + lengthBytes(valueLength) + keyLength + valueLength
}

/** Returns a changed copy of the page. The patches are in order and do not overlap. */
export function patchPage(page: Buffer, patches: readonly Patch[]): Buffer {
  let length = page.length
  for (const { from, to, item } of patches) length += (item === null ? 0 : itemBytes(item)) - (to - from)
  const patched = Buffer.allocUnsafe(length)
  const only = patches.length === 1 ? patches[0] : undefined
  // Unlike `Buffer.copy`, these two calls make no views, which cost more than copying a page twice.
  if (only?.item && length >= page.length && page.length <= MOVED_BYTES_MAX) {
    patched.set(page)
    if (length > page.length) patched.copyWithin(only.to + length - page.length, only.to, page.length)
    writeItem(only.item, patched, only.from)
    return patched
  }
  let read = 0
  let written = 0
  for (const { from, to, item } of patches) {
    written = copyRange(page, read, from, patched, written)
    if (item !== null) written = writeItem(item, patched, written)
    read = to
  }
  copyRange(page, read, page.length, patched, written)
  return patched
}

/** Returns `start` followed by the items. */
export function appendItems(start: Buffer, items: readonly Item[]): Buffer {
  const page = Buffer.allocUnsafe(items.reduce((length, item) => length + itemBytes(item), start.length))
  items.reduce((at, item) => writeItem(item, page, at), copyRange(start, 0, start.length, page, 0))
  return page
}

function writeItem(item: Item, page: Buffer, at: number): number {
  const { value } = item
  const keyLength = keyBytes(item)
  const keyAt = writeLength(value.length, page, writeLength(keyLength, page, at))
  if (item instanceof PrefixedItem) item.writeKey(page, keyAt)
  else copyRange(item.key, 0, keyLength, page, keyAt)
  return copyRange(value, 0, value.length, page, keyAt + keyLength)
}

const lengthBytes = (length: number): number => (length < 0x80 ? 1 : 1 + lengthBytes(length >>> 7))

function writeLength(length: number, page: Buffer, at: number): number {
  page[at] = length < 0x80 ? length : (length & 0x7f) | 0x80
  return length < 0x80 ? at + 1 : writeLength(length >>> 7, page, at + 1)
}
