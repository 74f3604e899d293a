// Members that are found by name: a hash, a set, or the index of a sorted set (docs/internals/collections.md, "The five types"). A small
// dictionary keeps the order of insertion, as in Redis. A larger one starts each key with a hash of the name.
import { mapKeyOf } from '@quorate/protocol'
import type { Collection } from './collection.ts'
import type { Edit } from './tree/edit.ts'
import { readAll } from './tree/page-store.ts'
import { compareBytes, copyRange, type Item, itemBytes, type ItemCursor, itemOf } from '../formats/page.ts'
import { compareEdits, type Position, type Tree } from './tree/tree.ts'

const HASH_BYTES = 6
const HASH_END = 2 ** (8 * HASH_BYTES)
const HASHED_BYTES_PER_WORK = 400
/** Comparing this many names with each other is faster than converting them to strings. */
const FEW_MEMBERS = 8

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

  /** Decodes the name of the member at a cursor of `tree`. */
  readonly nameOf = ({ page, keyAt, valueAt }: ItemCursor): Buffer =>
    page.subarray(this.collection.isHashed ? keyAt + HASH_BYTES : keyAt, valueAt)

  readonly entryOf = (cursor: ItemCursor): [name: Buffer, value: Buffer] => [
    this.nameOf(cursor),
    cursor.value,
  ]

  get(name: Buffer): Buffer | null {
    return this.#find(this.#keyOf(name)).value
  }

  getAll(names: readonly Buffer[]): (Buffer | null)[] {
    return readAll(names, (name) => this.get(name))
  }

  names(): Buffer[] {
    return this.tree.slice(0, this.length, this.nameOf)
  }

  /** Sets members, whose names are the items' keys. Returns the number of new members. */
  set(members: readonly Item[]): number {
    const { collection, tree, length } = this
    const edits: Edit[] = []
    let growth = 0
    readAll(
      distinct(members, ({ key }) => key),
      ({ key: name, value }) => {
        const item = { key: this.#keyOf(name), value }
        const { rank, value: old } = this.#find(item.key)
        if (old?.equals(value) === true) return
        edits.push({ rank, removed: old === null ? 0 : 1, item })
        growth += itemBytes(item) - (old === null ? 0 : itemBytes({ key: item.key, value: old }))
      },
    )
    if (collection.isHashed) tree.edit(edits.toSorted(compareEdits))
    else if (collection.fitsHead(growth)) tree.edit(edits.toSorted((left, right) => left.rank - right.rank))
    else {
      const existing = tree.slice(0, length, itemOf)
      tree.remove(0, length)
      collection.startHashing()
      this.set([...existing, ...members])
    }
    return tree.length - length
  }

  /** Returns the number of members that existed. */
  delete(names: readonly Buffer[]): number {
    const found = readAll(names, (name) => this.#find(this.#keyOf(name))).filter(
      ({ value }) => value !== null,
    )
    return this.tree.removeEach(found.map(({ rank }) => rank))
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

  #keyOf(name: Buffer): Buffer {
    if (!this.collection.isHashed) return name
    this.collection.charge(1 + name.length / HASHED_BYTES_PER_WORK)
    return hashedKey(this.collection.seed, name)
  }

  #find(key: Buffer): Position {
    if (this.collection.isHashed) return this.tree.seek(key)
    let position: Position = { rank: this.length, value: null }
    this.tree.forEach(0, this.length, (cursor, rank) => {
      if (cursor.hasKey(key, 0)) position = { rank, value: cursor.value }
    })
    return position
  }
}

/** Removes duplicate names. The last occurrence wins, and takes the position of the first. */
export function distinct<Member>(
  members: readonly Member[],
  nameOf: (member: Member) => Buffer,
): readonly Member[] {
  if (members.length <= FEW_MEMBERS && !hasRepeats(members.map(nameOf))) return members
  const byName = new Map<string, Member>()
  for (const member of members) byName.set(mapKeyOf(nameOf(member)), member)
  return [...byName.values()]
}

const hasRepeats = (names: readonly Buffer[]): boolean =>
  names.some((name, at) => names.some((other, before) => before < at && compareBytes(name, other) === 0))

/** Returns `hash | name`. The function is part of the stored form. It need not be cryptographic, as collisions do not slow a tree down. */
export function hashedKey(seed: number, name: Buffer): Buffer {
  let high = seed | 0
  let low = ~seed
  for (let index = 0; index < name.length; index += 1) {
    high = mix(high ^ (name[index] ?? 0), 0x9e_37_79_b1)
    low = mix(low + high, 0x85_eb_ca_6b)
  }
  const key = Buffer.allocUnsafe(HASH_BYTES + name.length)
  key.writeInt32BE(low)
  key.writeUInt16BE(high >>> 16, 4)
  copyRange(name, 0, name.length, key, HASH_BYTES)
  return key
}

function mix(state: number, factor: number): number {
  const product = Math.imul(state, factor)
  return product ^ (product >>> 15)
}
