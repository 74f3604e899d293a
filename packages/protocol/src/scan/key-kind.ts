// Classifies entries for the Redis commands that list, count or flush a database (docs/internals/redis-port.md, "Whole databases").
import { utf8 } from '../bytes/text.ts'
import { hasLockForm } from '../values/lock-value.ts'
import { type CollectionType, decodeCollectionHeader } from '../values/collection.ts'
import type { EvictionPolicy } from '../operator/redis-settings.ts'
import type { KeyKind } from './key-scan.ts'
import { ownDeadlineAt } from '../values/field-deadlines.ts'
import { isLargeValueHead } from '../values/large-value.ts'
import { isPlaceholder, PLACEHOLDER_BYTES, PLACEHOLDER_MARK } from '../values/placeholder.ts'
import { hasTagStateMark, isTagStateKey } from '../values/tags.ts'
import type { Value } from '../values/value.ts'
import { hasAt } from '../bytes/starts-with.ts'

/** Returns true for a *data key*, which Redis clients see in lists and counts. Its kind is its Redis type. */
export const isDataKind = (kind: KeyKind): boolean =>
  kind !== 'lock' && kind !== 'placeholder' && kind !== 'tagState'

/** Returns the kind of an entry that is neither a page nor an owner record. A stale value has its kind, or a purge by KEYS and DEL would miss it. */
export function keyKindOf(key: Uint8Array, value: Value): KeyKind {
  if (hasTagStateMark(key) && isTagStateKey(key)) return 'tagState'
  if (value.type === 'integer') return 'string'
  const { bytes } = value
  if (!mayBeLockOrPlaceholder(key, 0, key.length, bytes, 0, bytes.length)) return redisTypeOf(bytes)
  if (isPlaceholder(bytes)) return 'placeholder'
  return isLockRecord(key, bytes) ? 'lock' : redisTypeOf(bytes)
}

const ownDeadlineOf = (value: Value, expiresAt: number): number =>
  value.type === 'bytes' ? ownDeadlineAt(expiresAt, value.bytes) : expiresAt

/** Returns true if a database with this policy may evict the entry, unless its key has a lock prefix. */
export const mayEvictBy = (
  policy: EvictionPolicy,
  { key, value, expiresAt }: { readonly key: Uint8Array; readonly value: Value; readonly expiresAt: number },
): boolean =>
  (policy === 'allkeys-lru' || (policy === 'volatile-lru' && ownDeadlineOf(value, expiresAt) !== 0)) &&
  isDataKind(keyKindOf(key, value))

/** Returns true if a flush of the database with this prefix removes the entry. A native lock stays. */
export const isFlushedWith = (prefix: Uint8Array, key: Uint8Array, value: Value): boolean =>
  hasAt(key, 0, prefix) && keyKindOf(key, value) !== 'lock'

/** Returns what TYPE answers for the bytes of a value. */
export const redisTypeOf = (bytes: Uint8Array): CollectionType | 'string' =>
  isLargeValueHead(bytes) ? 'string' : (decodeCollectionHeader(bytes)?.type ?? 'string')

/** The maximum size of a lock record. Longer values cannot be locks, so they are not parsed. */
const LOCK_RECORD_BYTES_MAX = 4_096
const ONCE = utf8(':once')
/** The MessagePack of the name of a lock's first field. */
const LOCK_FIELD = Uint8Array.of(0xab, ...utf8('quorateLock'))
const FIXMAP = 0x80
const MAP_16 = 0xde

/**
 * Rules out almost every entry by a few bytes, and allocates nothing, because apply calls it twice for each write. The key is
 * `keys[keyAt..keyAt + keyLength)`, and the value, without its type tag, is `bytes[at..at + length)`.
 */
export function mayBeLockOrPlaceholder(
  keys: Uint8Array,
  keyAt: number,
  keyLength: number,
  bytes: Uint8Array,
  at: number,
  length: number,
): boolean {
  const first = bytes[at] ?? 0
  if (first === PLACEHOLDER_MARK[0]) return length === PLACEHOLDER_BYTES
  if (((first & 0xf0) !== FIXMAP && first !== MAP_16) || length > LOCK_RECORD_BYTES_MAX) return false
  return (
    hasAt(bytes, at + (first === MAP_16 ? 3 : 1), LOCK_FIELD) ||
    (keyLength >= ONCE.length && hasAt(keys, keyAt + keyLength - ONCE.length, ONCE))
  )
}

/**
 * Returns true for a held lock, and for the record that `quorate lock --once` writes to stop other hosts from repeating a job. They are not
 * cached data. If FLUSHDB, or SCAN with DEL, deleted a held lock, the next waiter would start while the holder is still working.
 */
function isLockRecord(key: Uint8Array, bytes: Uint8Array): boolean {
  // A leader writes every lock in this form, so only a record that a client has written needs parsing.
  if (hasLockForm(bytes)) return true
  const shape = shapeOf(bytes)
  if (shape === 'quorateLock:string ttl:number holder:string') return true
  return shape === 'startedAt:number keptMs:number' && hasAt(key, key.length - ONCE.length, ONCE)
}

const FIXSTR = 0xa0
const [FLOAT_32, STR_8, STR_16] = [0xca, 0xd9, 0xda]
/** The sizes of MessagePack's numbers by their type, from `FLOAT_32` on. */
const NUMBER_BYTES = [4, 8, 1, 2, 4, 8, 1, 2, 4, 8]

/**
 * Returns the names and types of the fields of a MessagePack map with up to three strings or numbers, or null for any other map. It uses no
 * general decoder, because counts need the same result each time, and such a decoder fails on deep values depending on the free stack.
 */
function shapeOf(bytes: Uint8Array): string | null {
  const byteAt = (at: number): number => bytes[at] ?? 0
  const isShort = byteAt(0) !== MAP_16
  const count = isShort ? byteAt(0) - FIXMAP : 256 * byteAt(1) + byteAt(2)
  if (count > 3) return null
  const fields: string[] = []
  let at = isShort ? 1 : 3
  while (fields.length < count) {
    if ((byteAt(at) & 0xe0) !== FIXSTR) return null
    const valueAt = at + 1 + byteAt(at) - FIXSTR
    const name = String.fromCodePoint(...bytes.subarray(at + 1, valueAt))
    const type = byteAt(valueAt)
    const numberBytes = type < FIXMAP || type >= 0xe0 ? 0 : NUMBER_BYTES[type - FLOAT_32]
    if (numberBytes !== undefined) at = valueAt + 1 + numberBytes
    else if ((type & 0xe0) === FIXSTR) at = valueAt + 1 + type - FIXSTR
    else if (type === STR_8) at = valueAt + 2 + byteAt(valueAt + 1)
    else if (type === STR_16) at = valueAt + 3 + 256 * byteAt(valueAt + 1) + byteAt(valueAt + 2)
    else return null
    fields.push(`${name}:${numberBytes === undefined ? 'string' : 'number'}`)
  }
  return at === bytes.length ? fields.join(' ') : null
}
