// Keys: 1 byte to 1 KiB of bytes; as text at the API, as bytes everywhere else.
import { isWellFormed, utf8 } from './bytes/text.ts'
import { QuorateError } from './errors.ts'
import { limits } from './limits.ts'

/**
 * Encodes a key's text as UTF-8.
 * @throws QuorateError `KEY_INVALID`, `not-done`: empty, above 1,024 bytes, or with a lone surrogate.
 */
export function encodeKey(text: string): Uint8Array {
  return borrowKey(text).slice()
}

/**
 * As `encodeKey`, in memory that the next call overwrites: for callers that copy the key synchronously. An array of its own would cost
 * more than everything else that happens to a key.
 */
export function borrowKey(text: string): Uint8Array {
  if (typeof text !== 'string') throw invalidKey('a key must be a string')
  // Each character takes at least one byte: a huge text is refused before it is copied.
  if (text.length > limits.keyBytes) throw invalidKey(`a key must be at most ${limits.keyBytes} bytes`)
  const key = asciiBytes(text) ?? utf8(text)
  if (key.length !== text.length && !isWellFormed(text)) throw invalidKey('a key must be well-formed Unicode')
  assertKey(key)
  return key
}

/**
 * Accepts a key of 1 to 1,024 bytes.
 * @throws QuorateError `KEY_INVALID`, `not-done`.
 */
export function assertKey(key: Uint8Array): void {
  if (key.length === 0) throw invalidKey('a key must not be empty')
  if (key.length > limits.keyBytes)
    throw invalidKey(`a key must be at most ${limits.keyBytes} bytes, got ${key.length}`)
}

/** With escapes, so many bytes still fit in the message of a frame. */
const QUOTED_BYTES_MAX = 128

/** Quotes a key for a message. A long key is cut short. */
export function quotedKey(key: Uint8Array): string {
  const text = Buffer.from(key.subarray(0, QUOTED_BYTES_MAX)).toString()
  return JSON.stringify(key.length > QUOTED_BYTES_MAX ? `${text}…` : text)
}

const scratch = new Uint8Array(limits.keyBytes)
/** Views of the beginning of `scratch`, by their length. */
const scratchViews: Uint8Array[] = []

/** Encodes an ASCII key, as most are, with a loop that beats the encoder; null if the key is not ASCII. */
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
