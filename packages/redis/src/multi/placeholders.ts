// The placeholders that give a version to watched keys that are missing (decision 34). Reads do not see them. Without one, WATCH could not
// detect that the key was created and deleted again.
import { isPlaceholder, PLACEHOLDER_MARK, VACANT } from '@quorate/protocol'
import { type KeyRead, readKey } from '../keyspace/key-read.ts'
import type { Store, WatchedKey } from '../state/store.ts'

/** How long a missing key can be watched. After this time its placeholder expires and the transaction aborts. */
const PLACEHOLDER_TTL_MS = 60_000
/** WATCH replaces a placeholder that expires sooner, such as one that a closed connection has left. It shares any other placeholder. */
const SHARED_TTL_MS_MIN = 10_000

/** Returns the key with its current version, and writes a placeholder if the key is missing. */
export async function watchKey(store: Store, key: Buffer): Promise<WatchedKey> {
  const read = await readKey(store, key)
  const { version } = read
  if (isVacant(read) && ttlMsOf(read) < SHARED_TTL_MS_MIN) await store.del(key, { ifVersion: version })
  else if (version > 0) return { key, version, hasPlaceholder: false }
  const mark = await store.set(key, VACANT, { ifAbsent: true, ttl: PLACEHOLDER_TTL_MS })
  return { key, version: mark.version, hasPlaceholder: mark.applied }
}

/**
 * Deletes the placeholder that `watchKey` wrote, if the key still has it. Most transactions have overwritten it, and cost only a read.
 * A newer placeholder is another client's, unless an EXPIRE has extended this one, perhaps by years.
 */
export async function deletePlaceholder(store: Store, { key, version }: WatchedKey): Promise<void> {
  const read = await readKey(store, key)
  if (isVacant(read) && (read.version === version || ttlMsOf(read) > PLACEHOLDER_TTL_MS))
    await store.del(key, { ifVersion: read.version })
}

/** Returns true for a placeholder without a lease. With a lease, `getOrSet` is loading the key. */
const isVacant = ({ stored }: KeyRead): boolean =>
  stored?.type === 'bytes' &&
  isPlaceholder(stored.bytes) &&
  stored.bytes.subarray(PLACEHOLDER_MARK.byteLength).every((byte) => byte === 0)

const ttlMsOf = ({ expiresAt, seenAt }: KeyRead): number =>
  expiresAt === 0 || seenAt === null ? Infinity : expiresAt - seenAt.t
