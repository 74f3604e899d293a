// Finds the Redis database that a stored key belongs to.
import { utf8 } from '../bytes/text.ts'
import { DATABASE_PREFIXES, FILL_LEASE_PREFIX } from './companion-keys.ts'
import { hasAt } from '../bytes/starts-with.ts'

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

/** Returns the key as the users of its Redis database name it, and the key of a fill lease with that name in it. The result may be a view. */
export function withoutDatabase(key: Uint8Array): Uint8Array {
  if (!hasAt(key, 0, FILL_LEASE_PREFIX)) return key.subarray(databasePrefixBytes(key))
  const main = key.subarray(FILL_LEASE_PREFIX.length)
  return Uint8Array.of(...FILL_LEASE_PREFIX, ...main.subarray(databasePrefixBytes(main)))
}
