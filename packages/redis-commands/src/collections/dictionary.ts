// Members that are found by name: a hash, a set, or the index of a sorted set (docs/internals/collections.md, "The five types"). A small
// dictionary keeps the order of insertion, as in Redis. A larger one starts each key with a hash of the name.
import { mapKeyOf } from '@quorate/protocol'
import type { Collection } from './collection.ts'
import type { Edit } from './tree/edit.ts'
import { PrefixedItem } from '../formats/prefixed-item.ts'
import { compareBytes } from '../formats/byte-ranges.ts'
import { type Item, itemBytes, type ItemCursor, itemOf, NO_BYTES } from '../formats/page.ts'
import { type RankedValue, SORT_WORK, type Tree } from './tree/tree.ts'

const HASH_BYTES = 6
const HASH_END = 2 ** (8 * HASH_BYTES)
const HASH_WORK = 0.45
const HASHED_BYTES_PER_WORK = 400
/** Looking up one of many names. It exceeds the sum of the charges, because V8 takes long to optimise that code. */
const LOOKUP_WORK = 2.75
/** Comparing this many names with each other is faster than converting them to strings. */
const FEW_MEMBERS = 8

/** Takes the position of a name's first occurrence in the caller's list, if the member is new. The collection must already be hashed. */
export type OnAdded = (position: number) => void

export class Dictionary {
  readonly collection: Collection
  readonly tree: Tree

  constructor(collection: Collection, tree: Tree = collection.tree) {
    this.collection = collection
    this.tree = tree
  }

  get length(): number {
    return this.tree.length
  }

  /** The number of bytes before the name in a key. */
  get prefixBytes(): number {
    return this.collection.isHashed ? HASH_BYTES : 0
  }

  /** Decodes the name of the member at a cursor of `tree`. */
  readonly nameOf = (cursor: ItemCursor): Buffer =>
    cursor.view(cursor.keyAt + this.prefixBytes, cursor.valueAt)

  readonly entryOf = (cursor: ItemCursor): [name: Buffer, value: Buffer] => [
    this.nameOf(cursor),
    cursor.value,
  ]

  get(name: Buffer): Buffer | null {
    const { collection } = this
    if (!collection.isHashed) return this.#findInHead(name).value
    collection.charge(HASH_WORK + name.length / HASHED_BYTES_PER_WORK)
    return this.tree.locateOne(hashedItem(collection.seed, name, NO_BYTES, 0)).stored
  }

  getAll(names: readonly Buffer[]): (Buffer | null)[] {
    if (!this.collection.isHashed) return names.map((name) => this.get(name))
    this.collection.expectTurnWork(names.length * LOOKUP_WORK)
    const items = this.#itemsOf(names)
    this.tree.locate(items)
    return items.map(({ stored }) => stored)
  }

  /** Looks up names in a hashed dictionary. See `Tree.locate`. */
  locate(names: readonly Buffer[], values?: readonly Buffer[]): readonly PrefixedItem[] {
    return this.tree.locate(this.#itemsOf(names, values))
  }

  /** Call this before any costly preparation of the names. It throws if the command lacks the work or the pages for them. */
  expectLookups(count: number): void {
    if (count <= FEW_MEMBERS || !this.collection.isHashed) return
    this.collection.expectWork(count * (HASH_WORK + SORT_WORK))
    this.collection.expectLookups(this.tree, count)
  }

  names(): Buffer[] {
    return this.tree.slice(0, this.length, this.nameOf)
  }

  /** Sets members, whose names are the items' keys. The last occurrence of a name wins. Returns the number of new members. */
  set(members: readonly Item[], onAdded?: OnAdded): number {
    const { collection, tree, length } = this
    if (collection.isHashed) this.#setHashed(members, onAdded)
    else if (!this.#setInHead(members)) {
      const existing = tree.slice(0, length, itemOf)
      tree.remove(0, length)
      collection.startHashing()
      this.#setHashed(existing.concat(members))
    }
    return tree.length - length
  }

  /** Returns the ranks of those members that exist, in any order. */
  ranksOf(names: readonly Buffer[]): number[] {
    const found = this.collection.isHashed
      ? this.locate(names).filter(({ stored }) => stored !== null)
      : names.map((name) => this.#findInHead(name)).filter(({ value }) => value !== null)
    return found.map(({ rank }) => rank)
  }

  /** Returns the number of members that existed. */
  delete(names: readonly Buffer[]): number {
    return this.length === 0 ? 0 : this.tree.removeEach(this.ranksOf(names))
  }

  /**
   * Returns the ranks of about `count` members, and the next cursor. A cursor is a hash, so a scan returns every member that stays in the
   * dictionary exactly once, whatever happens to the pages.
   */
  scan(cursor: number, count: number): { from: number; to: number; next: number } {
    if (!this.collection.isHashed) return { from: 0, to: this.length, next: 0 }
    // No scan returns a larger cursor. Starting over repeats members, whereas ending the scan would skip them.
    const from = cursor > HASH_END ? 0 : this.#rankOfHash(cursor)
    if (from + count >= this.length) return { from, to: this.length, next: 0 }
    // Members with equal hashes must be in the same reply.
    const next = this.tree.at(from + count - 1, ({ key }) => key.readUIntBE(0, HASH_BYTES)) + 1
    return { from, to: this.#rankOfHash(next), next }
  }

  #rankOfHash(hash: number): number {
    if (hash >= HASH_END) return this.length
    const key = Buffer.allocUnsafe(HASH_BYTES)
    key.writeUIntBE(hash, 0, HASH_BYTES)
    return this.tree.seek(key).rank
  }

  #itemsOf(names: readonly Buffer[], values?: readonly Buffer[]): PrefixedItem[] {
    const { collection } = this
    this.expectLookups(names.length)
    collection.charge(names.length * HASH_WORK)
    collection.charge(names.reduce((bytes, { length }) => bytes + length, 0) / HASHED_BYTES_PER_WORK)
    return names.map((name, index) => hashedItem(collection.seed, name, values?.[index] ?? NO_BYTES, index))
  }

  #setHashed(members: readonly Item[], onAdded?: OnAdded): void {
    const items = this.locate(
      members.map(({ key }) => key),
      members.map(({ value }) => value),
    )
    if (onAdded !== undefined)
      items.forEach((item, at) => {
        if (item.stored === null && (at === 0 || !item.hasKeyOf(items[at - 1]))) onAdded(item.index)
      })
    this.tree.put(items.filter((item, at) => !item.hasKeyOf(items[at + 1]) && isChange(item)))
  }

  /** Returns false, and changes nothing, if the members outgrow the head. */
  #setInHead(members: readonly Item[]): boolean {
    const { collection, tree } = this
    const items = distinct(members, ({ key }) => key, collection.headBytesMax)
    if (items === null) return false
    const edits: Edit[] = []
    let growth = 0
    for (const item of items) {
      const { rank, value: old } = this.#findInHead(item.key)
      if (old?.equals(item.value) === true) continue
      edits.push({ rank, removed: old === null ? 0 : 1, item })
      growth += itemBytes(item) - (old === null ? 0 : itemBytes({ key: item.key, value: old }))
    }
    if (!collection.fitsHead(growth)) return false
    tree.edit(edits.toSorted((left, right) => left.rank - right.rank))
    return true
  }

  #findInHead(key: Buffer): RankedValue {
    let position: RankedValue = { rank: this.length, value: null }
    this.tree.forEach(0, this.length, (cursor, rank) => {
      if (cursor.hasKey(key, 0)) position = { rank, value: cursor.value }
    })
    return position
  }
}

/**
 * Removes duplicate names. The last occurrence wins, and takes the position of the first. May return null once the distinct names
 * exceed `bytesMax`.
 */
export function distinct<Member>(
  members: readonly Member[],
  nameOf: (member: Member) => Buffer,
  bytesMax: number = Infinity,
): readonly Member[] | null {
  if (members.length <= FEW_MEMBERS && !hasRepeats(members.map(nameOf))) return members
  const byName = new Map<string, Member>()
  let bytes = 0
  for (const member of members) {
    const { size } = byName
    const name = nameOf(member)
    if (byName.set(mapKeyOf(name), member).size > size) bytes += name.length
    if (bytes > bytesMax) return null
  }
  return [...byName.values()]
}

const isChange = ({ stored, value }: PrefixedItem): boolean =>
  stored === null || compareBytes(stored, value) !== 0

const hasRepeats = (names: readonly Buffer[]): boolean =>
  names.some((name, at) => names.some((other, before) => before < at && compareBytes(name, other) === 0))

/** The key is `hash | name`. The hash is part of the stored form. It need not be cryptographic, as collisions do not slow a tree down. */
function hashedItem(seed: number, name: Buffer, value: Buffer, position: number): PrefixedItem {
  let low = seed | 0
  let high = ~seed
  for (let index = 0; index < name.length; index += 1) {
    low = mix(low ^ (name[index] ?? 0), 0x9e_37_79_b1)
    high = mix(high + low, 0x85_eb_ca_6b)
  }
  return new PrefixedItem(HASH_BYTES, high, low & ~0xff_ff, name, value, position)
}

function mix(state: number, factor: number): number {
  const product = Math.imul(state, factor)
  return product ^ (product >>> 15)
}
