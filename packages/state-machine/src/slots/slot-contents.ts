/**
 * The contents of a shard's slots, without an object for any of them: a write changes some numbers. A freeze copies what has changed
 * since the last one, some 28 bytes for each such slot.
 */
import { limits } from '@quorate/protocol'
import { assert, failInvariant } from '../assert.ts'
import { addHash, emptySum, type Hash, type HashSum, subtractHash } from '../hash.ts'
import { hashContent, noContent, type SlotContent } from './slot-content.ts'

const INITIAL_CAPACITY = 16

// Fields of a place, float64 each. Those that a write touches stand side by side and first: memory begins 16 bytes behind a cache line, and
// the last two are in the next one.
const COUNT = 0
const BYTES = 1
const PINNED = 2
const LOW = 3
const HIGH = 4
const FLAGS = 5
/** The part of `#sum` that belongs to the place. */
const SUMMED_LOW = 6
const SUMMED_HIGH = 7
const FIELDS = 8

const DIRTY = 1
const UNSUMMED = 2

/** The contents at a freeze. They are in columns, since thousands of objects would live for as long as a checkpoint takes. */
interface FrozenContents {
  readonly slots: Uint16Array
  /** Count, bytes, low, high and pinned bytes of each slot. */
  readonly numbers: Float64Array
}

const FROZEN_NUMBERS = 5

export class SlotContents {
  /** Place + 1 by slot, 0 = none. An idle shard without entries has no such array. */
  #indexBySlot: Uint16Array = new Uint16Array(0)
  #used = 0
  // Slots by place.
  #slots: Uint16Array = new Uint16Array(INITIAL_CAPACITY)
  #fields: Float64Array = new Float64Array(FIELDS * INITIAL_CAPACITY)
  readonly #sum: HashSum = emptySum()
  readonly #dirty: number[] = []
  readonly #unsummed: number[] = []
  #frozen: FrozenContents | null = null

  has(slot: number): boolean {
    const index = (this.#indexBySlot[slot] ?? 0) - 1
    return index >= 0 && this.#field(index, COUNT) > 0
  }

  /** Returns what a slot holds. */
  of(slot: number): SlotContent {
    const index = (this.#indexBySlot[slot] ?? 0) - 1
    return index < 0 ? noContent(slot) : this.#content(index)
  }

  /** Changes a slot's content by these differences; those of the hash are modulo 2^32. */
  change(slot: number, count: number, bytes: number, low: number, high: number, pinned = 0): void {
    const index = this.#indexFor(slot)
    const fields = this.#fields
    const at = FIELDS * index
    const countAfter = (fields[at + COUNT] ?? 0) + count
    const bytesAfter = (fields[at + BYTES] ?? 0) + bytes
    fields[at + COUNT] = countAfter
    fields[at + BYTES] = bytesAfter
    fields[at + PINNED] = (fields[at + PINNED] ?? 0) + pinned
    fields[at + LOW] = ((fields[at + LOW] ?? 0) + low) >>> 0
    fields[at + HIGH] = ((fields[at + HIGH] ?? 0) + high) >>> 0
    if (fields[at + FLAGS] !== (DIRTY | UNSUMMED)) this.#mark(index)
    if (countAfter > 0 ? bytesAfter <= 0 : !this.#isEmpty(index))
      failInvariant(`slot ${slot}: inconsistent totals (${bytesAfter} bytes in ${countAfter} entries)`)
  }

  /** Returns slots of the bitmap (bit `slot & 7` of byte `slot >> 3`) below `end` that hold entries, ascending, at most `limit`. */
  nonEmptyIn(slots: Uint8Array, end: number, limit: number): number[] {
    const filled: number[] = []
    const last = Math.min(end, this.#indexBySlot.length)
    for (let slot = 0; slot < last && filled.length < limit; slot += 1) {
      const index = (this.#indexBySlot[slot] ?? 0) - 1
      if (index >= 0 && this.#field(index, COUNT) > 0 && ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0)
        filled.push(slot)
    }
    return filled
  }

  /** Returns the first slot at or above `slot` that holds entries, with their average size in bytes; null if there is none. */
  nextNonEmpty(slot: number): { readonly slot: number; readonly averageBytes: number } | null {
    for (let next = slot; next < this.#indexBySlot.length; next++) {
      const index = (this.#indexBySlot[next] ?? 0) - 1
      const count = index < 0 ? 0 : this.#field(index, COUNT)
      if (count > 0) return { slot: next, averageBytes: this.#field(index, BYTES) / count }
    }
    return null
  }

  /** Adds a content that the store already holds, so it counts as unchanged. */
  restore({ slot, count, bytes, pinnedBytes, low, high }: SlotContent): void {
    const index = this.#indexFor(slot)
    this.#fields.set([count, bytes, pinnedBytes, low, high, UNSUMMED, 0, 0], FIELDS * index)
    this.#unsummed.push(index)
  }

  /** Returns the sum over the slots that hold entries; only those that changed since the last call are computed. */
  hash(): Hash {
    const fields = this.#fields
    const summed = { low: 0, high: 0 }
    for (const index of this.#unsummed) {
      const at = FIELDS * index
      summed.low = fields[at + SUMMED_LOW] ?? 0
      summed.high = fields[at + SUMMED_HIGH] ?? 0
      subtractHash(this.#sum, summed)
      const hash = this.#field(index, COUNT) > 0 ? hashContent(this.#content(index)) : noHash
      addHash(this.#sum, hash)
      fields[at + SUMMED_LOW] = hash.low
      fields[at + SUMMED_HIGH] = hash.high
      fields[at + FLAGS] = (fields[at + FLAGS] ?? 0) & ~UNSUMMED
    }
    this.#unsummed.length = 0
    return { low: this.#sum.low, high: this.#sum.high }
  }

  freeze(): void {
    assert(this.#frozen === null, 'slot contents: frozen twice')
    const slots = new Uint16Array(this.#dirty.length)
    const numbers = new Float64Array(FROZEN_NUMBERS * slots.length)
    for (const [at, index] of this.#dirty.entries()) {
      slots[at] = this.#slots[index] ?? 0
      const { count, bytes, low, high, pinnedBytes } = this.#content(index)
      numbers.set([count, bytes, low, high, pinnedBytes], FROZEN_NUMBERS * at)
      this.#fields[FIELDS * index + FLAGS] = this.#field(index, FLAGS) & ~DIRTY
    }
    this.#dirty.length = 0
    this.#frozen = { slots, numbers }
  }

  get frozenCount(): number {
    return this.#frozen?.slots.length ?? 0
  }

  /** Yields the slots that had changed at the freeze. One without entries has no row any more. */
  *frozen(): Generator<SlotContent> {
    assert(this.#frozen !== null, 'slot contents: nothing is frozen')
    const { slots, numbers } = this.#frozen
    for (const [at, slot] of slots.entries()) {
      const [count = 0, bytes = 0, low = 0, high = 0, pinnedBytes = 0] = numbers.subarray(FROZEN_NUMBERS * at)
      yield { slot, count, bytes, pinnedBytes, low, high }
    }
  }

  release(): void {
    assert(this.#frozen !== null, 'slot contents: nothing to release')
    this.#frozen = null
  }

  #field(index: number, field: number): number {
    return this.#fields[FIELDS * index + field] ?? 0
  }

  #content(index: number): SlotContent {
    return {
      slot: this.#slots[index] ?? 0,
      count: this.#field(index, COUNT),
      bytes: this.#field(index, BYTES),
      pinnedBytes: this.#field(index, PINNED),
      low: this.#field(index, LOW),
      high: this.#field(index, HIGH),
    }
  }

  #isEmpty(index: number): boolean {
    for (let field = COUNT; field <= HIGH; field++) if (this.#field(index, field) !== 0) return false
    return true
  }

  #mark(index: number): void {
    const flags = this.#field(index, FLAGS)
    if ((flags & DIRTY) === 0) this.#dirty.push(index)
    if ((flags & UNSUMMED) === 0) this.#unsummed.push(index)
    this.#fields[FIELDS * index + FLAGS] = DIRTY | UNSUMMED
  }

  #indexFor(slot: number): number {
    const index = (this.#indexBySlot[slot] ?? 0) - 1
    if (index >= 0) return index
    if (this.#indexBySlot.length === 0) this.#indexBySlot = new Uint16Array(limits.slots)
    if (this.#used === this.#slots.length) this.#grow()
    const next = this.#used
    this.#used += 1
    this.#slots[next] = slot
    this.#indexBySlot[slot] = next + 1
    return next
  }

  #grow(): void {
    const slots = new Uint16Array(2 * this.#slots.length)
    const fields = new Float64Array(2 * this.#fields.length)
    slots.set(this.#slots)
    fields.set(this.#fields)
    this.#slots = slots
    this.#fields = fields
  }
}

const noHash: Hash = { low: 0, high: 0 }
