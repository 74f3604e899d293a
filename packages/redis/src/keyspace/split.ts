// Splits a command by slot.
import { keysIn, storedKey } from '@quorate/commands'
import { commonSlotOf, groupBySlot } from '../cluster/slots.ts'
import type { Request } from '../context.ts'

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
