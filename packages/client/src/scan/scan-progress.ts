// How far a scan has come: the slots that no page has shown yet, and the place at which it goes on.
import { type GroupId, limits, QuorateError, type ScanCursor, slotOfPrefix } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'

/** The first and the last slot of some in a row. */
export type SlotRange = readonly [first: number, last: number]

const ALL_SLOTS: SlotRange = [0, limits.slots - 1]

/**
 * Each slot is asked for until a page has gone past it, from whichever shard has the slot by then. So an entry that does not change
 * comes exactly once, even if its slot moves to another shard during the scan.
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

  /** The place at which the scan goes on; null if everything has been shown. */
  get position(): ScanCursor | null {
    return this.#position
  }

  /** Returns the group's slots that are still to be shown, from the place on, as a bitmap. */
  of(group: GroupId, topology: Topology): Uint8Array {
    const from = this.#position?.slot ?? 0
    const slots = new Uint8Array(limits.slots / 8)
    for (let slot = from; slot < limits.slots; slot += 1)
      // The first slot is always included: the map assigned it to this group, and if that has changed the shard says so.
      if (hasSlot(this.#slots, slot) && (slot === from || topology.groupOf(slot) === group))
        slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
    return slots
  }

  /**
   * Marks the slots that a page asked for as shown, up to `next`; null marks all of them.
   * @throws QuorateError `BAD_FRAME` if the page leads back: the scan could show entries twice, or never end.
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

  /** Whether `next` lies in the slots asked for, and behind the present place. */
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
