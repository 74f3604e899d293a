// Splits a stored key into its store and its name. The stores are the cache, which is also database 0 of the cluster port, and the Redis
// databases 1 to 31.
import { utf8 } from '../bytes/text.ts'
import { pinnedDatabases } from './pinned-database.ts'
import { hasAt } from '../bytes/starts-with.ts'

/** `getOrSet` stores the fill lease for a background load at `FILL_LEASE_PREFIX + key`. */
export const FILL_LEASE_PREFIX: Uint8Array = utf8('\0fill:')
/** The key prefixes that the Redis port uses for databases 1 to 31. */
export const DATABASE_PREFIXES: readonly Uint8Array[] = [
  ...Array.from({ length: 15 }, (_, at) => utf8(`\0db${at + 1}\0`)),
  ...pinnedDatabases.map(({ prefix }) => prefix),
]

const DATABASE_MARK = utf8('\0db')
/** Database 0 has no keys that begin with the mark, up to this many digits and a zero byte. */
const DIGITS_MAX = 4
const ZERO = 0x30

/** Returns the Redis database of the key, or -1 if it has a prefix like those of databases, but of none that exists. */
export function databaseOfKey(key: Uint8Array): number {
  if (!hasAt(key, 0, DATABASE_MARK)) return 0
  let number = 0
  for (let digits = 0; digits <= DIGITS_MAX; digits += 1) {
    const byte = key[DATABASE_MARK.length + digits] ?? -1
    if (byte === 0 && digits > 0) {
      const prefix = DATABASE_PREFIXES[number - 1]
      return prefix !== undefined && hasAt(key, 0, prefix) ? number : -1
    }
    if (byte < ZERO || byte > ZERO + 9) return 0
    number = 10 * number + byte - ZERO
  }
  return 0
}

/** Returns the length of the prefix that the key's Redis database adds, which is 0 for database 0. */
export const databasePrefixBytes = (key: Uint8Array): number =>
  DATABASE_PREFIXES[databaseOfKey(key) - 1]?.length ?? 0

/** Splits a stored key or prefix into the prefix of its database, which is empty for the cache, and its name. Both are views. */
export function splitKey(key: Uint8Array): { readonly head: Uint8Array; readonly name: Uint8Array } {
  const length = databasePrefixBytes(key)
  return { head: key.subarray(0, length), name: key.subarray(length) }
}

/** Returns true if the stored key or its name begins with one of the prefixes. A user's prefix thus applies in every store. */
export function isUnderPrefixes(key: Uint8Array | null, prefixes: readonly Uint8Array[]): boolean {
  if (key === null) return false
  const nameAt = databasePrefixBytes(key)
  return prefixes.some((prefix) => hasAt(key, 0, prefix) || (nameAt > 0 && hasAt(key, nameAt, prefix)))
}

/** Returns the key as the users of its Redis database name it, and the key of a fill lease with that name in it. The result may be a view. */
export function withoutDatabase(key: Uint8Array): Uint8Array {
  if (!hasAt(key, 0, FILL_LEASE_PREFIX)) return key.subarray(databasePrefixBytes(key))
  const main = key.subarray(FILL_LEASE_PREFIX.length)
  return Uint8Array.of(...FILL_LEASE_PREFIX, ...main.subarray(databasePrefixBytes(main)))
}

/** Returns the number of the key's store, which is 0 for the cache. A fill lease belongs to the store of the key that is being loaded. */
export function storeOfKey(key: Uint8Array): number {
  if (key[0] !== 0) return 0
  const main = hasAt(key, 0, FILL_LEASE_PREFIX) ? key.subarray(FILL_LEASE_PREFIX.length) : key
  return Math.max(0, databaseOfKey(main))
}

/**
 * Returns true if a listing, watch or deletion of the prefix must leave out the Redis databases. Their stored keys begin with a zero byte,
 * so the empty prefix is the only one that could match them by accident.
 */
export const namesWholeCache = (prefix: Uint8Array): boolean => prefix.length === 0

export const ALL_STORES: unique symbol = Symbol.for('quorate.allStores')

/** With this option, a scan of the empty prefix also yields the entries of the Redis databases, under their stored keys. */
export interface AllStoresOption {
  readonly [ALL_STORES]?: boolean | undefined
}

export const IN_ALL_STORES: object = { [ALL_STORES]: true }
