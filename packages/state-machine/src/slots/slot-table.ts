// Tracks which slots a shard serves, and the totals of each slot's entries.
import { failInvariant } from '../assert.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import { addHash, type HashValue } from '../hash.ts'
import type { SlotDigest } from '@quorate/protocol'
import type { RowChange } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import { Flushes } from './flushes.ts'
import { decodeContentRow, encodeContentRow } from './slot-content.ts'
import { SlotContents } from './slot-contents.ts'
import { isServed, type SlotOwner, type SlotState } from './slot-owner.ts'
import { SlotOwnership } from './slot-ownership.ts'
import type { SlotStep } from './slot-steps.ts'

export interface SlotTotals {
  readonly owned: number
  readonly count: number
  readonly bytes: number
  /** The part of `bytes` that is never evicted. */
  readonly pinnedBytes: number
}

/** The result of applying one step of a move. */
export interface SteppedSlots {
  /** The slots for which the step is now in effect. */
  readonly holds: readonly number[]
  /** The slots that the shard started serving (`opened`) and stopped serving (`closed`). */
  readonly opened: readonly number[]
  readonly closed: readonly number[]
}

const noKey = new Uint8Array(0)

export class SlotTable {
  readonly #ownership: SlotOwnership = new SlotOwnership()
  readonly #contents: SlotContents = new SlotContents()
  readonly flushes: Flushes = new Flushes()
  #frozenFlushes: readonly RowChange[] = []
  /** The number of move steps that have changed which slots are served. */
  steps = 0
  #count = 0
  #bytes = 0
  #pinnedBytes = 0
  /** The part of the totals that is in slots that are not served. */
  readonly #unserved = { count: 0, bytes: 0, pinnedBytes: 0 }

  get totals(): SlotTotals {
    return {
      owned: this.#ownership.owned,
      count: this.#count,
      bytes: this.#bytes,
      pinnedBytes: this.#pinnedBytes,
    }
  }

  /** The totals of the slots that are not served because they are moving to or from this shard. */
  get unserved(): Omit<SlotTotals, 'owned'> {
    return this.#unserved
  }

  isServed(slot: number): boolean {
    return isServed(this.#ownership.ownerOf(slot).state)
  }

  ownerOf(slot: number): SlotOwner {
    return this.#ownership.ownerOf(slot)
  }

  epoch(slot: number): number {
    return this.#ownership.ownerOf(slot).epoch
  }

  /** Loads the owners and totals of the first `count` slots into the CPU's cache. See `LookedUpKeys.lookUp`. */
  preload(slots: Int32Array, count: number, scratch: Int32Array): void {
    this.#ownership.preload(slots, count, scratch)
    this.#contents.preload(slots, count, scratch)
  }

  /** Assigns the shard its initial slots (decision 2). A repeated or late bootstrap has no effect. */
  bootstrap(bitmap: Uint8Array, epoch: number): void {
    this.#ownership.bootstrap(bitmap, epoch)
  }

  /** Applies a step of a move to each listed slot whose state allows that step. */
  step(step: SlotStep, move: number, slots: readonly number[]): SteppedSlots {
    const before = slots.map((slot) => this.isServed(slot))
    const holds = this.#ownership.step(step, move, slots)
    const opened: number[] = []
    const closed: number[] = []
    for (const [at, slot] of slots.entries()) {
      const isOpen = this.isServed(slot)
      if (isOpen === before[at]) continue
      if (isOpen) opened.push(slot)
      else closed.push(slot)
      this.#countUnserved(slot, isOpen ? -1 : 1)
    }
    if (opened.length + closed.length > 0) this.steps += 1
    return { holds, opened, closed }
  }

  servedPinnedBytes(slot: number): number {
    return this.#contents.has(slot) && this.isServed(slot) ? this.#contents.of(slot).pinnedBytes : 0
  }

  forEachServedSize(visit: (slot: number, bytes: number) => void): void {
    this.#contents.forEachSize((slot, bytes) => {
      if (this.isServed(slot)) visit(slot, bytes)
    })
  }

  /** Returns the count and hash of the slot's entries. */
  digest(slot: number): SlotDigest {
    const { count, low, high } = this.#contents.of(slot)
    return { count, low, high }
  }

  contentOf(slot: number): ReturnType<SlotContents['of']> {
    return this.#contents.of(slot)
  }

  /** The number of slots in state `gone`. */
  get gone(): number {
    return this.#ownership.gone
  }

  slotsWithSameOwner(slot: number): number[] {
    return this.#ownership.slotsWithSameOwner(slot)
  }

  slotsIn(state: SlotState): number[] {
    return this.#ownership.slotsIn(state)
  }

  #countUnserved(slot: number, sign: 1 | -1): void {
    const { count, bytes, pinnedBytes } = this.#contents.of(slot)
    this.#unserved.count += sign * count
    this.#unserved.bytes += sign * bytes
    this.#unserved.pinnedBytes += sign * pinnedBytes
  }

  /**
   * Updates the totals when an entry is added, replaced or removed. The arguments are deltas of the count, size, hash (modulo 2^32) and
   * pinned size.
   */
  replace(slot: number, count: number, bytes: number, low: number, high: number, pinned: number): void {
    const { state } = this.#ownership.ownerOf(slot)
    if (state === 'none') failInvariant(`this shard does not hold slot ${slot}`)
    if (!isServed(state)) {
      this.#unserved.count += count
      this.#unserved.bytes += bytes
      this.#unserved.pinnedBytes += pinned
    }
    this.#contents.change(slot, count, bytes, low, high, pinned)
    this.#count += count
    this.#bytes += bytes
    this.#pinnedBytes += pinned
  }

  firstUnserved(slots: Uint8Array): number {
    return this.#ownership.firstUnserved(slots)
  }

  nonEmptyIn(slots: Uint8Array, end: number, limit: number): number[] {
    return this.#contents.nonEmptyIn(slots, end, limit)
  }

  nextNonEmpty(slot: number): ReturnType<SlotContents['nextNonEmpty']> {
    return this.#contents.nextNonEmpty(slot)
  }

  restoreOwnership(slot: number, key: Uint8Array, row: Uint8Array): void {
    this.#ownership.restore(slot, key, row)
  }

  restoreContent(slot: number, key: Uint8Array, row: Uint8Array): void {
    if (this.#contents.has(slot)) throw new BadStateError(`duplicate slot row ${slot}`)
    const content = decodeContentRow(slot, key, row)
    this.#contents.restore(content)
    this.#count += content.count
    this.#bytes += content.bytes
    this.#pinnedBytes += content.pinnedBytes
  }

  /** Computes the totals of the unserved slots. Call after all rows of a checkpoint have been restored. */
  restored(): void {
    for (const state of ['gone', 'arriving'] as const)
      for (const slot of this.slotsIn(state)) this.#countUnserved(slot, 1)
  }

  hash(): HashValue {
    const sum = { ...this.#contents.hash() }
    addHash(sum, this.#ownership.hash)
    addHash(sum, this.flushes.hash())
    return sum
  }

  /** Freezes the table for a checkpoint, and returns the number of rows to write. */
  freeze(): number {
    this.#ownership.freeze()
    this.#contents.freeze()
    this.#frozenFlushes = this.flushes.takeChanges()
    return (
      this.#contents.frozenCount + this.#frozenFlushes.length + (this.#ownership.frozenRow === null ? 0 : 1)
    )
  }

  *frozenRows(): Generator<RowChange> {
    const { frozenRow } = this.#ownership
    if (frozenRow !== null) yield { kind: rowKind.ownership, slot: 0, key: noKey, value: frozenRow }
    for (const content of this.#contents.frozen()) {
      const value = content.count === 0 ? null : encodeContentRow(content)
      yield { kind: rowKind.slot, slot: content.slot, key: noKey, value }
    }
    yield* this.#frozenFlushes
  }

  release(): void {
    this.#ownership.release()
    this.#contents.release()
  }
}
