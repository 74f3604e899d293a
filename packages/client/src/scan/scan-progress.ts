// Tracks a scan's progress: the slots that remain, and the position at which to resume.
import {
  compareBytes,
  type GroupId,
  type KeyRange,
  limits,
  nextSlotIn,
  QuorateError,
  type ScanCursor,
  slotOfPrefix,
} from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'

/** An inclusive range of slots. */
export type SlotSpan = readonly [first: number, last: number]

const ALL_SLOTS: SlotSpan = [0, limits.slots - 1]

/**
 * Each slot is requested from its current shard until a page has moved past it. An unchanged entry therefore appears exactly once, even if
 * its slot moves to another shard during the scan.
 */
export class ScanProgress {
  readonly #slots: Uint8Array
  #position: ScanCursor | null

  /** `slots` is a bitmap, which the progress takes over. */
  constructor(slots: Uint8Array) {
    this.#slots = slots
    this.#position = this.#first()
  }

  /** `after` is a key of the first slot, after which the scan begins. */
  static within(prefix: Uint8Array, [first, last]: SlotSpan = ALL_SLOTS, after?: Uint8Array): ScanProgress {
    const slots = new Uint8Array(limits.slots / 8)
    forEachSlot(prefix, [{ first, last }], (slot) => addSlot(slots, slot))
    const progress = new ScanProgress(slots)
    if (after !== undefined && progress.#position !== null)
      progress.#position = { ...progress.#position, after }
    return progress
  }

  /** Divides the slots by their present shards, so that the parts can be scanned concurrently. */
  static byShard({ prefix, slots: ranges, after }: KeyRange, topology: Topology): ScanProgress[] {
    const parts = new Map<GroupId, Uint8Array>()
    forEachSlot(prefix, ranges, (slot) => {
      const group = topology.groupOf(slot)
      let slots = parts.get(group)
      if (slots === undefined) parts.set(group, (slots = new Uint8Array(limits.slots / 8)))
      addSlot(slots, slot)
    })
    const all = [...parts.values()].map((slots) => new ScanProgress(slots))
    const slot = ranges[0]?.first
    if (after !== undefined && slot !== undefined)
      for (const part of all) if (part.#position?.slot === slot) part.#position = { slot, after }
    return all
  }

  /** The position at which the scan resumes; null once the scan is complete. */
  get position(): ScanCursor | null {
    return this.#position
  }

  /**
   * The position before which everything has been scanned; null once the scan is complete. It is lower than `position` while a slot that
   * has moved to another shard waits for its turn.
   */
  get scannedUpTo(): ScanCursor | null {
    const first = this.#first()
    return first?.slot === this.#position?.slot ? this.#position : first
  }

  /** Returns a bitmap of the group's remaining slots, starting at the current position. */
  of(group: GroupId, topology: Topology): Uint8Array {
    const from = this.#position?.slot ?? 0
    const slots = new Uint8Array(limits.slots / 8)
    for (
      let slot = nextSlotIn(this.#slots, from);
      slot < limits.slots;
      slot = nextSlotIn(this.#slots, slot + 1)
    )
      // Always include the first slot. The request was routed by that slot, and the shard refuses it if it has moved since.
      if (slot === from || topology.groupOf(slot) === group) addSlot(slots, slot)
    return slots
  }

  /**
   * Marks the requested slots as scanned up to `next`, or all of them if `next` is null.
   * @throws QuorateError `BAD_FRAME` if the cursor does not advance, because the scan could then repeat entries or never end.
   */
  advance(requested: Uint8Array, next: ScanCursor | null): void {
    if (next !== null && !this.#isAhead(requested, next))
      throw new QuorateError(
        'BAD_FRAME',
        'not-done',
        `the node returned a scan cursor that does not advance (slot ${next.slot})`,
      )
    const end = next?.slot ?? limits.slots
    for (let slot = nextSlotIn(requested, 0); slot < end; slot = nextSlotIn(requested, slot + 1))
      this.#slots[slot >> 3] = (this.#slots[slot >> 3] ?? 0) & ~(1 << (slot & 7))
    this.#position = next ?? this.#first()
  }

  /** Whether the cursor is within the requested slots and after the current position. */
  #isAhead(requested: Uint8Array, { slot, after }: ScanCursor): boolean {
    const position = this.#position
    if (position === null || !hasSlot(requested, slot)) return false
    return slot === position.slot ? compareBytes(after, position.after) > 0 : slot > position.slot
  }

  #first(): ScanCursor | null {
    const slot = nextSlotIn(this.#slots, 0)
    return slot === limits.slots ? null : positionAt(slot)
  }
}

const positionAt = (slot: number): ScanCursor => ({ slot, after: new Uint8Array(0) })

/** Visits the slots of the ranges that can have keys with the prefix. */
function forEachSlot(prefix: Uint8Array, ranges: KeyRange['slots'], visit: (slot: number) => void): void {
  const only = slotOfPrefix(prefix)
  for (const { first, last } of ranges)
    for (let slot = Math.max(first, only ?? first); slot <= Math.min(last, only ?? last); slot += 1)
      visit(slot)
}

function addSlot(slots: Uint8Array, slot: number): void {
  slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
}

function hasSlot(slots: Uint8Array, slot: number): boolean {
  return ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0
}
