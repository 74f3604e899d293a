// A key is 1 byte to 16 KiB long. Keys are strings in the public API and bytes everywhere else.
//
// Keys of over 1 KiB are stored as they are: scans and watches by prefix need the bytes and their order, and
// with a hash every reader would have to unwrap the value. A client without `FEATURE_LONG_KEYS` sees no such keys, because a failed scan
// or watch would break an application that never wrote the key. Its backups fail, because a backup that lacks keys would look complete.
// Names of locks stay short, because leaders reserve the largest size for each.
import { databasePrefixBytes, withoutDatabase } from './database-of-key.ts'
import { isWellFormed, utf8 } from '../bytes/text.ts'
import { QuorateError } from '../errors/errors.ts'
import { limits } from '../limits.ts'

/**
 * Encodes a string key as UTF-8.
 * @throws QuorateError `KEY_INVALID`, `not-done`, if the key is empty, is too long or contains a lone surrogate.
 */
export function encodeKey(text: string): Uint8Array {
  return borrowKey(text).slice()
}

/**
 * Like `encodeKey`, but returns a scratch buffer that the next call overwrites, so the caller must copy the key synchronously. Allocating a
 * new array would cost more than all other processing of the key.
 */
export function borrowKey(text: string): Uint8Array {
  if (typeof text !== 'string') throw invalidKey('a key must be a string')
  // Each character takes at least one byte, so a huge string can be rejected before it is copied.
  if (text.length > limits.storedKeyBytes) throw invalidKey(`a key must be at most ${limits.keyBytes} bytes`)
  const key = asciiBytes(text) ?? utf8(text)
  if (key.length !== text.length && !isWellFormed(text)) throw invalidKey('a key must be well-formed Unicode')
  assertKey(key)
  return key
}

/**
 * Checks that a key is neither empty nor too long.
 * @throws QuorateError `KEY_INVALID`, `not-done`.
 */
export function assertKey(key: Uint8Array): void {
  if (key.length === 0) throw invalidKey('a key must not be empty')
  if (key.length > limits.keyBytes && exceedsKeyLimit(key))
    throw invalidKey(
      `a key must be at most ${limits.keyBytes} bytes, got ${key.length - databasePrefixBytes(key)}`,
    )
}

/** The prefix of a Redis database does not count, so that every database takes the same keys, and clients can read and restore them. */
export const exceedsKeyLimit = (key: Uint8Array): boolean =>
  key.length > limits.keyBytes && key.length - databasePrefixBytes(key) > limits.keyBytes

/** Returns true for a key that needs `LONG_KEYS_LEVEL` in a log, and `FEATURE_LONG_KEYS` on a connection. */
export const isLongKey = (key: Uint8Array): boolean => key.length > limits.shortKeyBytes

/** Error messages quote at most this many bytes of a key, so that the escaped key still fits in a frame's message field. */
const QUOTED_BYTES_MAX = 128

/** Quotes a key for a Redis reply as its user wrote it, without the prefix of its Redis database. Truncates a long key. */
export function quotedKey(stored: Uint8Array): string {
  const key = withoutDatabase(stored)
  const text = Buffer.from(key.subarray(0, QUOTED_BYTES_MAX)).toString()
  return JSON.stringify(key.length > QUOTED_BYTES_MAX ? `${text}…` : text)
}

/** Marks the codec of the Redis ports. Their refusals quote a key whole, as Redis's do, because a reply has no field for it. */
export const QUOTES_WHOLE_KEYS: unique symbol = Symbol.for('quorate.quotesWholeKeys')

/** A key's first word with its separator. A longer word, or one with other characters, may be an id or an address. */
const SHOWN_PREFIX = /^[\w.-]{0,20}[:/]/

/**
 * Quotes only the prefix of a key, as in `"session:…"`. A message ends up in logs, and the rest may be a secret, such as the id of a
 * session.
 */
export function quotedPrefix(stored: Uint8Array | string): string {
  const key = Buffer.from(withoutDatabase(Buffer.from(stored))).toString('latin1')
  const prefix = SHOWN_PREFIX.exec(key)?.[0] ?? ''
  return prefix === key ? `"${prefix}"` : `"${prefix}…"`
}

const scratch = new Uint8Array(limits.storedKeyBytes)
/** Cached views of the start of `scratch`, indexed by length. */
const scratchViews: Uint8Array[] = []

/** The fast path for ASCII keys, the common case: a plain loop is faster than the UTF-8 encoder. Returns null if the key is not ASCII. */
function asciiBytes(text: string): Uint8Array | null {
  const { length } = text
  for (let at = 0; at < length; at += 1) {
    const unit = text.charCodeAt(at)
    if (unit > 0x7f) return null
    scratch[at] = unit
  }
  return (scratchViews[length] ??= scratch.subarray(0, length))
}

function invalidKey(message: string): QuorateError {
  return new QuorateError('KEY_INVALID', 'not-done', message, {
    hint: `keys are well-formed strings (or bytes) of 1 to ${limits.keyBytes} bytes in UTF-8`,
  })
}
