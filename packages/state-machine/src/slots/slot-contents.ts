/**
 * The per-slot totals of a shard, kept in typed arrays instead of objects, so that a write only updates a few numbers. A freeze copies
 * about 28 bytes for each slot that has changed since the previous freeze.
 */
import { limits, nextSlotIn } from '@quorate/protocol'
import { assert, failInvariant } from '../assert.ts'
import { addHash, emptySum, type Hash, type HashSum, subtractHash } from '../hash.ts'
import { hashContent, noContent, type SlotContent } from './slot-content.ts'

const INITIAL_CAPACITY = 16

// The offsets of each slot's float64 fields. The fields that a write updates come first, so that they share a cache line. The array starts
// 16 bytes into a cache line, so the last two fields fall into the next line.
const COUNT = 0
const BYTES = 1
const PINNED = 2
const LOW = 3
const HIGH = 4
const FLAGS = 5
/** The slot's current contribution to `#sum`. */
const SUMMED_LOW = 6
const SUMMED_HIGH = 7
const FIELDS = 8

const DIRTY = 1
const UNSUMMED = 2

/** The totals of the changed slots at a freeze. Typed arrays avoid keeping thousands of objects alive for the duration of a checkpoint. */
interface FrozenContents {
  readonly slots: Uint16Array
  /** Count, bytes, low, high and pinned bytes of each slot. */
  readonly numbers: Float64Array
}

const FROZEN_NUMBERS = 5

export class SlotContents {
  /** Maps each slot to 1 + its index in `#slots`, or 0 if it has no index. Allocated lazily, so an empty shard does not pay for it. */
  #indexBySlot: Uint16Array = new Uint16Array(0)
  #used = 0
  // Maps each index back to its slot number.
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

  /** Returns the totals of a slot's entries. */
  of(slot: number): SlotContent {
    const index = (this.#indexBySlot[slot] ?? 0) - 1
    return index < 0 ? noContent(slot) : this.#content(index)
  }

  /** Loads the first and the last field that `change` uses into the CPU's cache. */
  preload(slots: Int32Array, count: number, scratch: Int32Array): void {
    const indexBySlot = this.#indexBySlot
    const fields = this.#fields
    for (let key = 0; key < count; key++) scratch[key] = indexBySlot[slots[key] ?? 0] ?? 0
    for (let key = 0; key < count; key++) {
      const at = FIELDS * ((scratch[key] ?? 0) - 1)
      if (at >= 0) scratch[key] = (fields[at + COUNT] ?? 0) + (fields[at + FLAGS] ?? 0)
    }
  }

  /** Adds the given deltas to a slot's totals. The hash deltas `low` and `high` are added modulo 2^32. */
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

  /**
   * Returns up to `limit` non-empty slots below `end` that are set in the bitmap (bit `slot & 7` of byte `slot >> 3`), in ascending order.
   */
  nonEmptyIn(slots: Uint8Array, end: number, limit: number): number[] {
    const filled: number[] = []
    for (
      let slot = nextSlotIn(slots, 0);
      slot < end && filled.length < limit;
      slot = nextSlotIn(slots, slot + 1)
    )
      if (this.has(slot)) filled.push(slot)
    return filled
  }

  /** Visits the slots that hold entries, in no particular order. */
  forEachSize(visit: (slot: number, bytes: number) => void): void {
    for (let index = 0; index < this.#used; index++)
      if (this.#field(index, COUNT) > 0) visit(this.#slots[index] ?? 0, this.#field(index, BYTES))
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

  /** Adds a slot's totals as loaded from the store, without marking them as dirty. */
  restore({ slot, count, bytes, pinnedBytes, low, high }: SlotContent): void {
    const index = this.#indexFor(slot)
    this.#fields.set([count, bytes, pinnedBytes, low, high, UNSUMMED, 0, 0], FIELDS * index)
    this.#unsummed.push(index)
  }

  /** Returns the sum of the hashes of all non-empty slots. Only the slots that changed since the last call are rehashed. */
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

  /** Yields the totals of the slots that were dirty at the freeze. If a slot is now empty, its row must be deleted. */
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
