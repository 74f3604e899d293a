/**
 * The per-slot totals of a shard, kept in typed arrays instead of objects, so that a write only updates a few numbers. A freeze copies
 * 42 bytes for each slot that has changed since the previous freeze.
 */
import { limits, nextSlotIn } from '@quorate/protocol'
import { assert, failInvariant } from '../assert.ts'
import {
  emptySum,
  finishHash,
  type HashValue,
  hashNumberInto,
  type HashSum,
  type HashLanes,
  laneSeeds,
} from '../hash.ts'
import { noContent, type SlotContent } from './slot-content.ts'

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
  /** A copy of the first `FROZEN_FIELDS` fields of each slot. */
  readonly numbers: Float64Array
}

const FROZEN_FIELDS = HIGH + 1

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
    return index < 0 ? noContent(slot) : contentAt(slot, this.#fields, FIELDS * index)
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
  hash(): HashValue {
    const fields = this.#fields
    let low = this.#sum.low | 0
    let high = this.#sum.high | 0
    // The first checkpoints run this loop unoptimized, for thousands of slots in one turn, so it allocates nothing.
    for (let next = 0; next < this.#unsummed.length; next++) {
      const index = this.#unsummed[next] ?? 0
      const at = FIELDS * index
      hashSlot(this.#slots[index] ?? 0, fields, at)
      low = (low + lanes.low - (fields[at + SUMMED_LOW] ?? 0)) | 0
      high = (high + lanes.high - (fields[at + SUMMED_HIGH] ?? 0)) | 0
      fields[at + SUMMED_LOW] = lanes.low
      fields[at + SUMMED_HIGH] = lanes.high
      fields[at + FLAGS] = (fields[at + FLAGS] ?? 0) & ~UNSUMMED
    }
    this.#sum.low = low >>> 0
    this.#sum.high = high >>> 0
    this.#unsummed.length = 0
    return { low: this.#sum.low, high: this.#sum.high }
  }

  freeze(): void {
    assert(this.#frozen === null, 'slot contents: frozen twice')
    const slots = new Uint16Array(this.#dirty.length)
    const numbers = new Float64Array(FROZEN_FIELDS * slots.length)
    const fields = this.#fields
    for (let next = 0; next < slots.length; next++) {
      const index = this.#dirty[next] ?? 0
      const at = FIELDS * index
      slots[next] = this.#slots[index] ?? 0
      for (let field = 0; field < FROZEN_FIELDS; field++)
        numbers[FROZEN_FIELDS * next + field] = fields[at + field] ?? 0
      fields[at + FLAGS] = (fields[at + FLAGS] ?? 0) & ~DIRTY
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
    for (let next = 0; next < slots.length; next++)
      yield contentAt(slots[next] ?? 0, numbers, FROZEN_FIELDS * next)
  }

  release(): void {
    assert(this.#frozen !== null, 'slot contents: nothing to release')
    this.#frozen = null
  }

  #field(index: number, field: number): number {
    return this.#fields[FIELDS * index + field] ?? 0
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

function contentAt(slot: number, fields: Float64Array, at: number): SlotContent {
  return {
    slot,
    count: fields[at + COUNT] ?? 0,
    bytes: fields[at + BYTES] ?? 0,
    pinnedBytes: fields[at + PINNED] ?? 0,
    low: fields[at + LOW] ?? 0,
    high: fields[at + HIGH] ?? 0,
  }
}

const lanes: HashLanes = { low: 0, high: 0 }

/** Sets `lanes` to the hash of a slot's totals, which is 0 for an empty slot. */
function hashSlot(slot: number, fields: Float64Array, at: number): void {
  lanes.low = laneSeeds.low | 0
  lanes.high = laneSeeds.high | 0
  hashNumberInto(lanes, slot)
  for (let field = COUNT; field <= HIGH; field++)
    if (field !== PINNED) hashNumberInto(lanes, fields[at + field] ?? 0)
  if (fields[at + PINNED] !== 0) hashNumberInto(lanes, fields[at + PINNED] ?? 0)
  const isEmpty = fields[at + COUNT] === 0
  lanes.low = isEmpty ? 0 : finishHash(lanes.low) | 0
  lanes.high = isEmpty ? 0 : finishHash(lanes.high) | 0
}
