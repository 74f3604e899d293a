/**
 * A multiset of 32-bit hashes in 5 to 11 bytes each. Unlike a Bloom filter, it can forget a hash. The upper bits select one of many
 * open-addressing tables, so that resizing one takes little time.
 */
import { assert } from '../assert.ts'

const TABLE_BITS = 8
const FIRST_SLOTS = 16

interface Table {
  /** 0 marks a free slot. At least a quarter of the slots is free. */
  slots: Int32Array
  count: number
}

export class HashMultiset {
  readonly #tables: (Table | undefined)[] = []
  #size = 0

  get size(): number {
    return this.#size
  }

  has(hash: number): boolean {
    const table = this.#tables[hash >>> (32 - TABLE_BITS)]
    return table !== undefined && indexOf(table.slots, stored(hash)) >= 0
  }

  add(hash: number): void {
    const table = (this.#tables[hash >>> (32 - TABLE_BITS)] ??= {
      slots: new Int32Array(FIRST_SLOTS),
      count: 0,
    })
    if ((table.count + 1) * 4 > table.slots.length * 3) resize(table, table.slots.length * 2)
    put(table.slots, stored(hash))
    table.count += 1
    this.#size += 1
  }

  /** Removes one occurrence, which must exist. */
  remove(hash: number): void {
    const table = this.#tables[hash >>> (32 - TABLE_BITS)]
    const index = table === undefined ? -1 : indexOf(table.slots, stored(hash))
    assert(table !== undefined && index >= 0, 'the hash of a stored key is not in the index')
    closeGap(table.slots, index)
    table.count -= 1
    this.#size -= 1
    if (table.slots.length > FIRST_SLOTS && table.count * 8 < table.slots.length)
      resize(table, table.slots.length / 2)
  }
}

/** The hashes 0 and 1 are treated as equal, like any other collision. */
const stored = (hash: number): number => hash || 1

function indexOf(slots: Int32Array, value: number): number {
  const last = slots.length - 1
  for (let index = value & last; slots[index] !== 0; index = (index + 1) & last)
    if (slots[index] === value) return index
  return -1
}

function put(slots: Int32Array, value: number): void {
  const last = slots.length - 1
  let index = value & last
  while (slots[index] !== 0) index = (index + 1) & last
  slots[index] = value
}

/** Frees a slot, and moves later values back so that a search still reaches them (Knuth, section 6.4, algorithm R). */
function closeGap(slots: Int32Array, freed: number): void {
  const last = slots.length - 1
  let gap = freed
  for (let index = (gap + 1) & last; slots[index] !== 0; index = (index + 1) & last) {
    const value = slots[index] ?? 0
    if (((index - value) & last) < ((index - gap) & last)) continue
    slots[gap] = value
    gap = index
  }
  slots[gap] = 0
}

function resize(table: Table, length: number): void {
  const slots = new Int32Array(length)
  for (const value of table.slots) if (value !== 0) put(slots, value)
  table.slots = slots
}
