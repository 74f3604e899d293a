// Maps stored keys to the Redis databases that the key browser offers. Database 0 also holds the keys of native clients.
import { DATABASES, prefixOf } from '@quorate/redis-commands'
import { databaseOfKey, FILL_LEASE_PREFIX, isTagStateKey, startsWith } from '@quorate/protocol'

/** The key prefix of each database, by its number. */
export const databasePrefixes: readonly Uint8Array[] = Array.from({ length: DATABASES }, (_, number) =>
  prefixOf(number),
)

export const databaseOf = (key: Uint8Array): number => Math.max(0, databaseOfKey(key))

export const isInternalKey = (key: Uint8Array): boolean =>
  startsWith(key, FILL_LEASE_PREFIX) || isTagStateKey(key)
