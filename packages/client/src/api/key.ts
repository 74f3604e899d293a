// Converts the user's keys and prefixes to bytes and back.
import {
  QuorateError,
  assertKey,
  borrowKey,
  encodeKey,
  limits,
  exceedsKeyLimit,
  isLongKey,
  quotedPrefix,
  withoutDatabase,
} from '@quorate/protocol'
import { isBytes } from '../values/realm.ts'
import type { Key } from './options.ts'

/** Returns a copy of the key's bytes. @throws QuorateError `KEY_INVALID`, `not-done`. */
export function keyBytes(key: Key): Uint8Array {
  return isBytes(key) ? new Uint8Array(borrowKeyBytes(key)) : encodeKey(key)
}

/**
 * Returns the key's bytes without copying: either the caller's own array, or a scratch buffer that the next call overwrites. Copy the bytes
 * before any other code runs.
 * @throws QuorateError `KEY_INVALID`, `not-done`.
 */
export function borrowKeyBytes(key: Key): Uint8Array {
  if (!isBytes(key)) return borrowKey(key)
  assertKey(key)
  return key
}

/** Like `keyBytes`, for the name of a lock. Leaders reserve space for each lock by this limit. */
export function lockNameBytes(name: Key): Uint8Array {
  const key = keyBytes(name)
  if (!isLongKey(key)) return key
  const { length } = withoutDatabase(key)
  const message = `the name of a lock must be at most ${limits.shortKeyBytes - (key.length - length)} bytes, got ${length}`
  throw new QuorateError('KEY_INVALID', 'not-done', message, { hint: 'use a hash of the name' })
}

/** Returns the key as its user wrote it, without the prefix of a database. */
export function ownKey(key: Key): Key {
  if (isBytes(key)) return key[0] === 0 ? withoutDatabase(key) : key
  return key.startsWith('\0') ? Buffer.from(withoutDatabase(Buffer.from(key))).toString() : key
}

/** Returns the key as a string with one character per byte, for use in a `Map` or `Set`. */
export function keyName(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
}

/**
 * Returns a scan's prefix as bytes. An empty prefix matches all keys.
 * @throws QuorateError `KEY_INVALID`, `not-done`.
 */
export function prefixBytes(prefix: Key): Uint8Array {
  if (isBytes(prefix) ? prefix.byteLength === 0 : prefix === '') return new Uint8Array(0)
  if (!isBytes(prefix)) return encodeKey(prefix)
  if (!exceedsKeyLimit(prefix)) return new Uint8Array(prefix)
  throw new QuorateError('KEY_INVALID', 'not-done', `a prefix must be at most ${limits.keyBytes} bytes`)
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Returns the key as text. @throws QuorateError `KEY_INVALID`, `not-done`, if it is not UTF-8. */
export function keyText(key: Uint8Array): string {
  try {
    return strict.decode(key)
  } catch (cause) {
    const message = `the key ${quotedPrefix(key)} is not valid UTF-8`
    throw new QuorateError('KEY_INVALID', 'not-done', message, {
      hint: 'pass the prefix as a Uint8Array to receive keys as bytes',
      cause,
    })
  }
}
