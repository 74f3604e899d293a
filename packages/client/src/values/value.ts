// Converts a user's value to its wire format and back.
import { messageOf } from '@quorate/runtime'
import {
  type CollectionType,
  isPlaceholder,
  ON_HEAP_BYTES_MAX,
  STORED_VALUE_BYTES_MAX,
  decodeCollectionHeader,
  decodeLimitValue,
  decodeLockValue,
  QuorateError,
  READS_SLICES,
  VACANT,
  type Value,
} from '@quorate/protocol'
import { UnreadableInstanceError } from './classes.ts'
import { type Codec, valueInvalid } from './codec.ts'
import { createMsgpackCodec } from './msgpack.ts'
import { placeholder } from './placeholder.ts'
import { checkData } from './plain-data.ts'
import { copyIntoRealm, isBytes } from './realm.ts'
import { stringifyCodec } from './stringify.ts'

/**
 * The built-in codecs: `msgpack` for plain data, bytes, `Date`, `Map`, `Set` and registered classes, `json` for JSON's data, and `raw` for
 * bytes only. `stringify` converts any value as `JSON.stringify` does, but keeps BigInts.
 */
export type CodecName = 'msgpack' | 'json' | 'stringify' | 'raw'

const jsonTypes = { bytes: false, nonFinite: false, bigInt: false, extended: false } as const
const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true })

/** JSON in UTF-8, for values that other languages read too. */
const jsonCodec: Codec = {
  encode: (value) =>
    encoder.encode(JSON.stringify(checkData(value, jsonTypes).needsCopy ? copyIntoRealm(value) : value)),
  decode: (bytes) => JSON.parse(decoder.decode(bytes)) as unknown,
}

/** Passes bytes through unchanged. */
const rawCodec: Codec = {
  encode: (value) => {
    if (!isBytes(value)) throw valueInvalid('a value other than bytes or a safe integer with the raw codec')
    return value
  },
  decode: ownBytes,
}

/**
 * Returns bytes that fill their `buffer`. Small values are read as slices of a shared buffer, at any offset. A typed array over such a
 * slice may be misaligned, its `buffer` shows other values, and a program that keeps the slice keeps all of them alive.
 */
function ownBytes(bytes: Uint8Array): Uint8Array {
  // A short array is always copied, which costs less than asking for its `buffer`.
  const isWhole = bytes.length > ON_HEAP_BYTES_MAX && bytes.length === bytes.buffer.byteLength
  return isWhole ? bytes : new Uint8Array(bytes)
}

/** Wraps a codec of the user, so that its `decode` gets the bytes that `Codec` promises. Other codecs decode without that copy. */
export const withOwnBytes = (codec: Codec): Codec =>
  isBuiltIn(codec) || READS_SLICES in codec
    ? codec
    : { encode: (value) => codec.encode(value), decode: (bytes) => codec.decode(ownBytes(bytes)) }

/**
 * Returns a codec by its name, so that a codec of your own can build on it. Default `msgpack`, which then returns all binary data as
 * `Uint8Array`.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function resolveCodec(codec: CodecName | Codec | undefined): Codec {
  const resolved = codecOf(codec)
  return resolved === codec ? resolved : asBuiltIn(resolved)
}

const builtIn = new WeakSet<Codec>()

/** Marks the codec as built in, and returns it. */
export function asBuiltIn(codec: Codec): Codec {
  builtIn.add(codec)
  return codec
}

/**
 * Whether the codec is built in. Its results are safe to clone, because they contain nothing that a clone would lose, such as two
 * references to one object.
 */
export const isBuiltIn = (codec: Codec): boolean => builtIn.has(codec)

function codecOf(codec: CodecName | Codec | undefined): Codec {
  switch (codec) {
    case undefined:
    case 'msgpack':
      return createMsgpackCodec({ bytes: 'uint8array' })
    case 'json':
      return jsonCodec
    case 'stringify':
      return stringifyCodec
    case 'raw':
      return rawCodec
    default:
      if (typeof codec === 'object' && typeof codec.encode === 'function') return codec
      throw new QuorateError(
        'ARGUMENT_INVALID',
        'not-done',
        'codec must be "msgpack", "json", "stringify", "raw" or an object with encode and decode',
      )
  }
}

/**
 * Encodes a value. A safe integer bypasses the codec and is sent as an integer, so that `incr` works after `set(key, 5)`.
 * @throws QuorateError `VALUE_INVALID` or `VALUE_TOO_LARGE`, `not-done`.
 */
export function encodeUserValue(
  value: unknown,
  codec: Codec,
  bytesMax: number = STORED_VALUE_BYTES_MAX,
): Value {
  if (Number.isSafeInteger(value) && !Object.is(value, -0))
    return { type: 'integer', integer: value as number }
  if (value === VACANT) return placeholder(0)
  const encoded = encodedBy(codec, value)
  if (encoded.byteLength > bytesMax) {
    throw new QuorateError(
      'VALUE_TOO_LARGE',
      'not-done',
      `a value must be at most ${bytesMax} bytes, got ${encoded.byteLength}`,
      { hint: 'split the value, or store it elsewhere and cache a reference' },
    )
  }
  if (isPlaceholder(encoded))
    throw new QuorateError(
      'VALUE_INVALID',
      'not-done',
      'this byte sequence is reserved for getOrSet placeholders',
    )
  // `encoded` may be the caller's own array. That is safe, because the operation copies it before returning to the caller.
  return { type: 'bytes', bytes: encoded }
}

/** Encodes with the codec, and converts exceptions from a proxy, a getter or a custom codec to `VALUE_INVALID`. */
export function encodedBy(codec: Codec, value: unknown): Uint8Array {
  try {
    const encoded: unknown = codec.encode(value)
    if (isBytes(encoded)) return encoded
  } catch (error) {
    if (error instanceof QuorateError) throw error
    const message = `the codec cannot encode the value: ${messageOf(error)}`
    throw new QuorateError('VALUE_INVALID', 'not-done', message, { cause: error })
  }
  throw new QuorateError('VALUE_INVALID', 'not-done', 'the codec did not return a Uint8Array')
}

/** Decodes a value. @throws QuorateError `VALUE_INVALID` or `WRONG_TYPE`, `not-done`, if the bytes were not written with this codec. */
export function decodeUserValue(value: Value, codec: Codec): unknown {
  if (value.type === 'integer') return value.integer
  try {
    return codec.decode(value.bytes)
  } catch (error) {
    if (error instanceof UnreadableInstanceError)
      throw new QuorateError('VALUE_INVALID', 'not-done', error.message, {
        cause: error.cause,
        hint: error.hint,
      })
    // The value may be a lock, which the cluster writes in a format that codecs need not know. Without this fallback, a scan or watch would
    // fail at the first lock.
    const claim = decodeLockValue(value.bytes)
    if (claim !== null) return { quorateLock: claim.id, ttl: claim.ttl, holder: claim.holder }
    // The same applies to a rate limit.
    const buckets = decodeLimitValue(value.bytes)
    if (buckets !== null) return { quorateLimit: buckets }
    const collection = decodeCollectionHeader(value.bytes)
    if (collection !== null) throw holdsCollection(collection.type)
    throw new QuorateError(
      'VALUE_INVALID',
      'not-done',
      'the stored bytes cannot be decoded with this codec',
      {
        cause: error,
        hint: 'read the key with the codec it was written with',
      },
    )
  }
}

const openers = { zset: 'sortedSet', list: 'list', hash: 'hash', set: 'stringSet' } as const

export const holdsCollection = (type: CollectionType): QuorateError =>
  new QuorateError('WRONG_TYPE', 'not-done', `the key holds a Redis ${type}`, {
    hint:
      type === 'stream'
        ? 'read it with a Redis client'
        : `open it with ${openers[type]}(key); in a transaction, pass that to tx.on`,
  })
