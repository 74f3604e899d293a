// The placeholders that give a version to watched keys that are missing (decision 34). Reads do not see them. Without one, WATCH could not
// detect that the key was created and deleted again.
//
// The end of a watch deletes the placeholder before its reply, because the client's next WATCH may come through any node. A closed
// connection leaves its placeholder, so that no deletion races with the reconnected client.
//
// EXEC returns null whenever the placeholder has changed, although the key is still missing. That happens when the placeholder expires,
// after a flush, after another client's DEL, GETDEL or EXPIRE of the key, and possibly when another client begins or ends its watch. The
// client's own DEL has that effect only in a script, or if it also names other keys (own-removals.ts).
import { AS_PLAIN, isPlaceholder, OK, PLACEHOLDER_MARK, VACANT } from '@quorate/protocol'
import { type KeyRead, nameOf, readUncounted } from '../keyspace/key-read.ts'
import type { CommandReply } from '../protocol/reply.ts'
import type { Store, Watched, WatchedKey } from '../state/store.ts'
import type { QueuedCommand } from './transaction.ts'
import { unpooledBuffer } from '../protocol/unpooled.ts'

/** How long a missing key can be watched. After this time its placeholder expires and the transaction aborts. */
const PLACEHOLDER_TTL_MS = 60_000
/** WATCH replaces a placeholder that expires sooner, such as one that a closed connection has left. It shares any other placeholder. */
const SHARED_TTL_MS_MIN = 10_000
/** The commands that have written all their keys if they reply with OK or a positive number. */
const CREATIONS = new Set(
  'set setnx setex psetex mset msetnx incr incrby append hset hmset hsetnx hincrby lpush rpush sadd zadd'.split(
    ' ',
  ),
)

/** Returns the key with its current version, and writes a placeholder if the key is missing. */
export async function watchKey(store: Store, name: Buffer): Promise<WatchedKey> {
  const key = unpooledBuffer(name)
  const read = await readUncounted(store, key)
  const { version } = read
  if (isVacant(read) && ttlMsOf(read) < SHARED_TTL_MS_MIN) await store.del(key, { ifVersion: version })
  else if (version > 0) return { key, version, hasPlaceholder: false }
  const mark = await store.set(key, VACANT, { ...AS_PLAIN, ifAbsent: true, ttl: PLACEHOLDER_TTL_MS })
  return { key, version: mark.version, hasPlaceholder: mark.applied }
}

/** Returns `watched` without the placeholders that a committed transaction is known to have overwritten, which saves EXEC a read. */
export function withoutOverwritten(
  watched: Watched,
  commands: readonly QueuedCommand[],
  replies: readonly CommandReply[],
): Watched {
  const remaining = new Map(watched)
  for (const [at, { request, keys }] of commands.entries()) {
    const reply = replies[at]
    if (!CREATIONS.has(request.name) || !(reply === OK || (typeof reply === 'number' && reply > 0))) continue
    for (const name of keys.map(nameOf)) {
      const one = remaining.get(name)
      if (one !== undefined) remaining.set(name, { ...one, hasPlaceholder: false })
    }
  }
  return remaining
}

/**
 * Deletes the placeholder that `watchKey` wrote, if the key still has it.
 * A newer placeholder is another client's, unless an EXPIRE has extended this one, perhaps by years.
 */
export async function deletePlaceholder(store: Store, { key, version }: WatchedKey): Promise<void> {
  const read = await readUncounted(store, key)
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
