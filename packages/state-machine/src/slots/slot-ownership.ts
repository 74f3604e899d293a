// The ownership of a shard's slots (docs/internals/shards.md, "Moving slots"), stored as a single row of kind 1. A shard's slots are not
// contiguous, but most have identical `SlotOwner` records, so each distinct record is stored once with a list of its slots.
import { compareBytes, limits, nextSlotIn } from '@quorate/protocol'
import { assert } from '../assert.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import { emptySum, type HashValue, hashOf } from '../hash.ts'
import { rowReader } from '../rows/row-reader.ts'
import { rowWriter } from '../rows/row-writer.ts'
import { isServed, type SlotOwner, type SlotState } from './slot-owner.ts'
import { type SlotStep, stepSlot } from './slot-steps.ts'

const untouched: SlotOwner = { state: 'none', move: 0, epoch: 0, lastMove: 0 }

const states: readonly SlotState[] = ['none', 'owned', 'leaving', 'gone', 'arriving']

const OWNERSHIP_FORMAT = 1
const HEADER_BYTES = 5
const OWNER_BYTES = 29
const SLOT_BYTES = 2

export class SlotOwnership {
  /**
   * The distinct ownership records. Index 0 represents untouched slots. The index of a record that no slot uses is recycled, because
   * repeated moves would otherwise exhaust the 16-bit indexes.
   */
  readonly #owners: SlotOwner[] = [untouched]
  /** The number of slots that use each record in `#owners`. */
  readonly #counts: number[] = [limits.slots]
  /** Maps each slot to its index in `#owners`. */
  readonly #indexBySlot: Uint16Array = new Uint16Array(limits.slots)
  #owned = 0
  #gone = 0
  /**
   * The cached hash, or null if it must be recomputed. It is computed lazily because every step of a move changes it and it is rarely read.
   */
  #hash: HashValue | null = emptySum()
  #dirty = false
  #frozenRow: Uint8Array | null = null

  /** The number of slots in state `owned`. */
  get owned(): number {
    return this.#owned
  }

  /** The number of slots in state `gone`. */
  get gone(): number {
    return this.#gone
  }

  /** The hash of the ownership row. Zero if no slot has ever been touched, in which case there is no row. */
  get hash(): HashValue {
    this.#hash ??= rowHash(this.encode())
    return this.#hash
  }

  /** The row for the checkpoint in progress, or null if the ownership has not changed. */
  get frozenRow(): Uint8Array | null {
    return this.#frozenRow
  }

  ownerOf(slot: number): SlotOwner {
    return this.#owners[this.#indexBySlot[slot] ?? 0] ?? untouched
  }

  /** Loads what `ownerOf` will read into the CPU's cache. */
  preload(slots: Int32Array, count: number, scratch: Int32Array): void {
    const indexBySlot = this.#indexBySlot
    for (let key = 0; key < count; key++) scratch[key] = indexBySlot[slots[key] ?? 0] ?? 0
  }

  /** Returns all slots in the given state, in ascending order. */
  slotsIn(state: SlotState): number[] {
    const isIn = this.#owners.map((owner) => owner.state === state)
    const slots: number[] = []
    for (let slot = 0; slot < limits.slots; slot += 1)
      if (isIn[this.#indexBySlot[slot] ?? 0] === true) slots.push(slot)
    return slots
  }

  /**
   * Returns all slots with the same ownership record as `slot`, in ascending order. These slots went through the same steps of the same
   * moves.
   */
  slotsWithSameOwner(slot: number): number[] {
    const index = this.#indexBySlot[slot]
    const slots: number[] = []
    for (let other = 0; other < limits.slots; other += 1)
      if (this.#indexBySlot[other] === index) slots.push(other)
    return slots
  }

  /** Returns the first slot in the bitmap that is not served, or `limits.slots` if all are served. */
  firstUnserved(bitmap: Uint8Array): number {
    const served = this.#owners.map(({ state }) => isServed(state))
    for (let slot = nextSlotIn(bitmap, 0); slot < limits.slots; slot = nextSlotIn(bitmap, slot + 1))
      if (served[this.#indexBySlot[slot] ?? 0] !== true) return slot
    return limits.slots
  }

  /**
   * Assigns the shard its initial slots. Each slot in the bitmap becomes `owned` if its state is `none` and no later move has touched it.
   * Returns whether any slot changed.
   */
  bootstrap(bitmap: Uint8Array, epoch: number): boolean {
    const found: number[] = []
    for (let slot = 0; slot < limits.slots; slot++) {
      if (((bitmap[slot >> 3] ?? 0) & (1 << (slot & 7))) === 0) continue
      const { state, lastMove } = this.ownerOf(slot)
      if (state === 'none' && lastMove < epoch) found.push(slot)
    }
    if (found.length === 0) return false
    this.#assign({ state: 'owned', move: 0, epoch, lastMove: epoch }, found)
    this.#changed()
    return true
  }

  /**
   * Applies a step of a move to each slot. Returns the slots for which the step is now in effect, including slots to which it was applied
   * earlier.
   */
  step(step: SlotStep, move: number, slots: readonly number[]): number[] {
    const holding = slots.filter((slot) => stepSlot(this.ownerOf(slot), step, move) !== null)
    // Group the slots by ownership record, because slots with the same record before the step also have the same record afterwards.
    const byOwner = new Map<SlotOwner, number[]>()
    for (const slot of holding) {
      const owner = this.ownerOf(slot)
      const others = byOwner.get(owner)
      if (others === undefined) byOwner.set(owner, [slot])
      else others.push(slot)
    }
    let isChanged = false
    for (const [owner, same] of byOwner) {
      const next = stepSlot(owner, step, move)
      if (next === null || next === owner) continue
      this.#assign(next, same)
      isChanged = true
    }
    if (isChanged) this.#changed()
    return holding
  }

  #changed(): void {
    this.#dirty = true
    this.#hash = null
  }

  #assign(owner: SlotOwner, slots: readonly number[]): void {
    const index = this.#indexFor(owner)
    for (const slot of slots) {
      const before = this.#indexBySlot[slot] ?? 0
      const { state } = this.ownerOf(slot)
      this.#owned += Number(owner.state === 'owned') - Number(state === 'owned')
      this.#gone += Number(owner.state === 'gone') - Number(state === 'gone')
      this.#counts[before] = (this.#counts[before] ?? 0) - 1
      this.#counts[index] = (this.#counts[index] ?? 0) + 1
      this.#indexBySlot[slot] = index
    }
  }

  #indexFor(owner: SlotOwner): number {
    const known = this.#owners.findIndex((other) => sameOwner(other, owner))
    if (known >= 0) return known
    // Index 0 is reserved for untouched slots.
    const free = this.#counts.indexOf(0, 1)
    const index = free < 0 ? this.#owners.length : free
    this.#owners[index] = owner
    this.#counts[index] = 0
    return index
  }

  /** Encodes the ownership row. The encoding is canonical, because ownership records are ordered by their lowest slot. */
  encode(): Uint8Array {
    const slotsOf = new Map<number, number[]>()
    for (let slot = 0; slot < limits.slots; slot++) {
      const index = this.#indexBySlot[slot] ?? 0
      if (index === 0) continue
      const slots = slotsOf.get(index)
      if (slots === undefined) slotsOf.set(index, [slot])
      else slots.push(slot)
    }
    const slotLists = [...slotsOf.values()]
    const slotCount = slotLists.reduce((sum, slots) => sum + slots.length, 0)
    const row = rowWriter(HEADER_BYTES + slotLists.length * OWNER_BYTES + slotCount * SLOT_BYTES)
    row.u8(OWNERSHIP_FORMAT)
    row.u32(slotLists.length)
    for (const slots of slotLists) {
      const { state, move, epoch, lastMove } = this.ownerOf(slots[0] ?? 0)
      row.u8(states.indexOf(state))
      row.number(move)
      row.number(epoch)
      row.number(lastMove)
      row.u32(slots.length)
      for (const slot of slots) {
        row.u8(slot & 0xff)
        row.u8(slot >>> 8)
      }
    }
    return row.finish()
  }

  /** Loads the ownership row from the store. Throws `BadStateError` for anything that `encode` would not have written. */
  restore(slot: number, key: Uint8Array, bytes: Uint8Array): void {
    if (slot !== 0 || key.length > 0)
      throw badRow(`expected slot 0 and an empty key, got slot ${slot} and a key of ${key.length} bytes`)
    if (this.#owners.length > 1) throw badRow('stored twice')
    const row = rowReader(bytes, 'ownership row')
    const format = row.u8()
    if (format !== OWNERSHIP_FORMAT) throw badRow(`unknown format ${format}`)
    const count = row.u32()
    if (count === 0 || count > limits.slots) throw badRow(`owner count out of range: ${count}`)
    for (let at = 0; at < count; at++) {
      const state = states[row.u8()]
      if (state === undefined) throw badRow(`owner ${at} has an unknown state`)
      const owner = { state, move: row.number(), epoch: row.number(), lastMove: row.number(1) }
      const moving = state === 'leaving' || state === 'gone' || state === 'arriving'
      if (moving !== owner.move > 0)
        throw badRow(`owner ${at} has state ${state}, which is inconsistent with move ${owner.move}`)
      const length = row.u32()
      if (length > row.remaining / SLOT_BYTES)
        throw badRow(`too short for the ${length} slots of owner ${at}`)
      const slots: number[] = []
      for (let left = length; left > 0; left--) slots.push(row.u8() + row.u8() * 256)
      if (slots.some((each) => each >= limits.slots)) throw badRow(`owner ${at} has a slot out of range`)
      this.#assign(owner, slots)
    }
    row.end()
    // The encoding is canonical, so re-encoding detects a wrong order, a duplicate ownership record, or a slot listed under two records.
    if (compareBytes(this.encode(), bytes) !== 0) throw badRow('encoding is not canonical')
    this.#hash = rowHash(bytes)
  }

  freeze(): void {
    assert(this.#frozenRow === null, 'ownership frozen twice')
    this.#frozenRow = this.#dirty ? this.encode() : null
    this.#dirty = false
  }

  release(): void {
    this.#frozenRow = null
  }
}

function sameOwner(left: SlotOwner, right: SlotOwner): boolean {
  return (
    left.state === right.state &&
    left.move === right.move &&
    left.epoch === right.epoch &&
    left.lastMove === right.lastMove
  )
}

function rowHash(row: Uint8Array): HashValue {
  return hashOf([], [row])
}

function badRow(why: string): BadStateError {
  return new BadStateError(`ownership row: ${why}`)
}
