// Groups keys by slot. Keys can be read or changed atomically only if they are in the same slot.
import { CommandError, crossSlot, keysIn, storedKey } from '@quorate/commands'
import { slotOf } from '@quorate/protocol'
import type { Request } from '../context.ts'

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

/** A whole command, or the part of a command that concerns one slot. */
export interface Piece {
  readonly request: Request
  /** The keys with their database prefix. */
  readonly keys: readonly Buffer[]
  /** If the command was split, the positions of these keys among all its keys. */
  readonly positions?: readonly number[]
}

/** Leaves out the empty keys that a script may declare. */
export const storedKeysOf = ({ keys }: Request, database: number): Buffer[] =>
  keys.filter(({ length }) => length > 0).map((name) => storedKey(database, name))

export function splitBySlot(request: Request, database: number): readonly Piece[] {
  const { argv, args, definition } = request
  const keys = storedKeysOf(request, database)
  const width = definition?.keys === 'every second' ? 2 : 1
  if (definition?.split === undefined || args.length % width !== 0 || commonSlotOf(keys) !== null)
    return [{ request, keys }]
  return [...groupBySlot(keys.entries(), ([, key]) => key).values()].map((group) => {
    const own = group.flatMap(([at]) => args.slice(at * width, (at + 1) * width))
    return {
      request: { ...request, argv: [...argv.slice(0, 1), ...own], args: own, keys: keysIn(definition, own) },
      keys: group.map(([, key]) => key),
      positions: group.map(([at]) => at),
    }
  })
}
