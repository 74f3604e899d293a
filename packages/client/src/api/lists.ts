// Reads the keys of `getMany` and `delMany`, and the entries of `setMany` (docs/guide/client.md, "Many keys").
import { KeyMap, KeySet, type QuorateError } from '@quorate/protocol'
import { isBytes } from '../values/realm.ts'
import { argumentInvalid } from './argument-invalid.ts'
import { nameInPlace } from './named-error.ts'
import type { Key } from './options.ts'

/** Returns each key once. A single key is iterable too, but its characters or bytes are not keys. */
export const distinctKeys = <K extends Key>(keys: Iterable<K>): K[] =>
  isKey(keys) ? [keys as Key as K] : [...new KeySet(keys)]

/**
 * Returns the entries by key. The last value of a key wins, and takes the position of the first.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function distinctEntries<K, V>(entries: Iterable<readonly [K, V]> | undefined): Map<K, V> {
  // As for a `Map`, a missing list is empty.
  const list = entries ?? []
  if (typeof list[Symbol.iterator] !== 'function') throw notPairs()
  const distinct = new KeyMap<K, V>()
  for (const entry of list) {
    if (!isPair(entry)) throw notPairs()
    if ((entry as readonly unknown[])[2] !== undefined) throw optionsOfEntry()
    distinct.set(entry[0], entry[1])
  }
  return distinct
}

const isKey = (value: unknown): value is Key => typeof value === 'string' || isBytes(value)

const isPair = (entry: unknown): boolean =>
  Array.isArray(entry) || (typeof entry === 'object' && entry !== null && 0 in entry && !isBytes(entry))

function notPairs(): QuorateError {
  const error = argumentInvalid(
    "setMany takes pairs of a key and a value, as in setMany([['a', 1], ['b', 2]])",
    'pass a Map, Object.entries(object), or items.map(({ key, value }) => [key, value])',
  )
  return nameInPlace(error, 'setMany', undefined)
}

function optionsOfEntry(): QuorateError {
  const error = argumentInvalid(
    'an entry of setMany cannot have a third element',
    "pass options for all entries, as in setMany(entries, { ttl: '10m' }), or call set for each",
  )
  return nameInPlace(error, 'setMany', undefined)
}
