// Tracks a scan's progress: the slots that remain, and the position at which to resume.
import { type GroupId, limits, QuorateError, type ScanCursor, slotOfPrefix } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'

/** An inclusive range of slots. */
export type SlotRange = readonly [first: number, last: number]

const ALL_SLOTS: SlotRange = [0, limits.slots - 1]

/**
 * Each slot is requested from its current shard until a page has moved past it. An unchanged entry therefore appears exactly once, even if
 * its slot moves to another shard during the scan.
 */
export class ScanProgress {
  readonly #slots: Uint8Array = new Uint8Array(limits.slots / 8)
  #position: ScanCursor | null

  constructor(prefix: Uint8Array, [first, last]: SlotRange = ALL_SLOTS) {
    const only = slotOfPrefix(prefix)
    for (let slot = first; slot <= last; slot += 1)
      if (only === null || slot === only)
        this.#slots[slot >> 3] = (this.#slots[slot >> 3] ?? 0) | (1 << (slot & 7))
    this.#position = this.#first()
  }

  /** The position at which the scan resumes; null once the scan is complete. */
  get position(): ScanCursor | null {
    return this.#position
  }

  /** Returns a bitmap of the group's remaining slots, starting at the current position. */
  of(group: GroupId, topology: Topology): Uint8Array {
    const from = this.#position?.slot ?? 0
    const slots = new Uint8Array(limits.slots / 8)
    for (let slot = from; slot < limits.slots; slot += 1)
      // Always include the first slot. The request was routed by that slot, and the shard refuses it if it has moved since.
      if (hasSlot(this.#slots, slot) && (slot === from || topology.groupOf(slot) === group))
        slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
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
    for (let slot = 0; slot < end; slot += 1)
      if (hasSlot(requested, slot))
        this.#slots[slot >> 3] = (this.#slots[slot >> 3] ?? 0) & ~(1 << (slot & 7))
    this.#position = next ?? this.#first()
  }

  /** Whether the cursor is within the requested slots and after the current position. */
  #isAhead(requested: Uint8Array, { slot, after }: ScanCursor): boolean {
    const position = this.#position
    if (position === null || !hasSlot(requested, slot)) return false
    return slot === position.slot ? Buffer.compare(after, position.after) > 0 : slot > position.slot
  }

  #first(): ScanCursor | null {
    const at = this.#slots.findIndex((byte) => byte !== 0)
    return at < 0 ? null : positionAt(at * 8 + Math.log2((this.#slots[at] ?? 0) & -(this.#slots[at] ?? 0)))
  }
}

const positionAt = (slot: number): ScanCursor => ({ slot, after: new Uint8Array(0) })

function hasSlot(slots: Uint8Array, slot: number): boolean {
  return ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0
}
