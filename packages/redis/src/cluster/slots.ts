// Groups keys by slot. Keys can be read or changed atomically only if they are in the same slot.
import { CommandError, crossSlot } from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'

/** Returns the slot of the keys, or null if they have none or several. */
export function commonSlotOf(keys: readonly Uint8Array[]): number | null {
  const [first] = keys
  const slot = first === undefined ? null : slotOf(first)
  return keys.every((key) => key === first || slotOf(key) === slot) ? slot : null
}

/** Throws a CROSSSLOT error unless all keys are in the same slot. */
export function checkSlots(keys: readonly Uint8Array[]): void {
  if (keys.length > 1 && commonSlotOf(keys) === null) throw new CommandError(crossSlot)
}

/** Groups the items by slot, preserving their order. */
export function groupBySlot<Item>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Uint8Array,
): Map<number, Item[]> {
  const groups = new Map<number, Item[]>()
  for (const item of items) {
    const slot = slotOf(keyOf(item))
    const group = groups.get(slot)
    if (group === undefined) groups.set(slot, [item])
    else group.push(item)
  }
  return groups
}
