// Splits a stored key, as a string with one character per byte, into its database and the name that clients use.
import { prefixOf } from '@quorate/redis-commands'
import { databaseOfKey } from '@quorate/protocol'

/** No prefix of a database is longer. */
const DATABASE_PREFIX_LENGTH_MAX = 16

export const databaseOf = (key: string): number =>
  key.startsWith('\0')
    ? Math.max(0, databaseOfKey(Buffer.from(key.slice(0, DATABASE_PREFIX_LENGTH_MAX), 'latin1')))
    : 0

export const nameOfStored = (key: string): string => key.slice(prefixOf(databaseOf(key)).length)
