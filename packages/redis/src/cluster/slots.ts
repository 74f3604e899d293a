// Finds the slot of a command. Keys can be read or changed atomically only if they are in the same slot.
import { CommandError, crossSlot, storedKey } from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'

/** Leaves out the empty keys that a script may declare. */
export const storedKeysOf = ({ keys }: { readonly keys: readonly Buffer[] }, database: number): Buffer[] =>
  keys.filter(({ length }) => length > 0).map((name) => storedKey(database, name))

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
