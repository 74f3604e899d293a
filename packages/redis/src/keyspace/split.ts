// Splits a command by slot.
import { EMPTY_BUFFER, storedKey } from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'
import { commonSlotOf, groupBySlot } from '../cluster/slots.ts'
import type { PortRequest } from '../context.ts'
import type { TimeSlice } from '../state/time-slice.ts'

/** A whole command, or the part of a command that concerns one slot. */
export interface Piece {
  readonly request: PortRequest
  /** The keys with their database prefix. */
  readonly keys: readonly Buffer[]
  /** If the command was split, the positions of these keys among all its keys. */
  readonly positions?: readonly number[] | undefined
}

/** Leaves out the empty keys that a script may declare. */
export const storedKeysOf = ({ keys }: PortRequest, database: number): Buffer[] =>
  keys.filter(({ length }) => length > 0).map((name) => storedKey(database, name))

/** A key with its database prefix, and its position among the keys of its command. */
export interface PlacedKey {
  readonly at: number
  readonly key: Buffer
}

/** Resolves with the keys of each slot, in their order. */
export async function keysBySlot(
  slice: TimeSlice,
  names: readonly Buffer[],
  database: number,
): Promise<PlacedKey[][]> {
  const groups = new Map<number, PlacedKey[]>()
  await slice.map(names, (name, at) => {
    const key = storedKey(database, name)
    const slot = slotOf(key)
    if (groups.get(slot)?.push({ at, key }) === undefined) groups.set(slot, [{ at, key }])
  })
  return [...groups.values()]
}

export function splitBySlot(request: PortRequest, database: number): readonly Piece[] {
  const { args, definition } = request
  const keys = storedKeysOf(request, database)
  if (definition?.split === undefined || args.length % widthOf(request) !== 0 || commonSlotOf(keys) !== null)
    return [{ request, keys }]
  const placed = keys.map((key, at) => ({ at, key }))
  return Array.from(groupBySlot(placed, ({ key }) => key).values(), (group) => pieceOf(request, group))
}

/** Returns the part of a command that concerns these keys. */
export function pieceOf(request: PortRequest, group: readonly PlacedKey[]): Piece {
  const keys = group.map(({ key }) => key)
  if (keys.length === request.keys.length) return { request, keys }
  const { name, definition, bytes } = request
  const width = widthOf(request)
  const argv = request.argv.slice(0, 1)
  for (const { at } of group) argv.push(...request.args.slice(at * width, (at + 1) * width))
  const args = argv.slice(1)
  const names = group.map(({ at }) => request.keys[at] ?? EMPTY_BUFFER)
  return {
    request: { argv, name, definition, args, keys: names, bytes },
    keys,
    positions: group.map(({ at }) => at),
  }
}

/** Returns the number of arguments for each key. */
const widthOf = ({ definition }: PortRequest): number => (definition?.keys === 'every second' ? 2 : 1)
