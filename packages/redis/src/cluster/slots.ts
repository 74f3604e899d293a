// Groups keys by slot. Keys can be read or changed atomically only if they are in the same slot.
import { slotOf } from '@quorate/protocol'
import { CommandError } from '../commands/arguments.ts'
import { ErrorReply } from '../protocol/reply.ts'

export const crossSlot: ErrorReply = new ErrorReply("CROSSSLOT Keys in request don't hash to the same slot")

/** Throws a CROSSSLOT error unless all keys are in the same slot. */
export function checkSlots(keys: readonly Uint8Array[]): void {
  const [first] = keys
  if (first !== undefined && keys.some((key) => slotOf(key) !== slotOf(first)))
    throw new CommandError(crossSlot)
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
