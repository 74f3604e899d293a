// Walks and copies the maps and sets in decoded values.
import { isPlainMap, isPlainSet } from './realm.ts'

type Collection = Map<unknown, unknown> | Set<unknown>

export const isMapOrSet = (value: object): value is Collection => isPlainMap(value) || isPlainSet(value)

/** Returns the members of a set, or the keys and values of a map. */
export const membersOf = (collection: Collection): unknown[] =>
  isPlainMap(collection) ? [...collection.keys(), ...collection.values()] : [...collection]

/** Returns a new collection in the same order, with each member, key and value converted. */
export function mapMembers(collection: Collection, convert: (member: unknown) => unknown): Collection {
  if (!isPlainMap(collection)) return new Set(Array.from(collection, (member) => convert(member)))
  const map = new Map<unknown, unknown>()
  for (const [key, value] of collection) map.set(convert(key), convert(value))
  return map
}
