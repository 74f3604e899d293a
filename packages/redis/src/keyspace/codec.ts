// The codec through which Redis clients access the values of native clients.
import { type Codec, resolveCodec } from '@quorate/client'
import { redisStringOf, toRedisString } from '@quorate/redis-commands'
import {
  createBoundedUnpacker,
  isCollectionHead,
  isLargeValueHead,
  isTaggedValue,
  KEEPS_LARGE_HEAD,
  KEEPS_TAG_HEADER,
  READS_SLICES,
  redisTypeOf,
  type Value,
} from '@quorate/protocol'

const msgpack = resolveCodec('msgpack')
const unpack = createBoundedUnpacker(() => {
  throw new Error('the Redis port knows no classes')
})

/** Bytes that a client wrote with another codec, such as JSON, or with instances of its classes. They are written back unchanged. */
class OpaqueBytes extends Uint8Array {}

/**
 * Encodes values as MessagePack, like native clients by default. Bytes that are not valid MessagePack are passed through. JSON text is not
 * mistaken for MessagePack, because it would parse as a small integer with trailing bytes.
 */
export const redisCodec: Codec &
  Readonly<Record<typeof KEEPS_TAG_HEADER | typeof KEEPS_LARGE_HEAD | typeof READS_SLICES, true>> = {
  [READS_SLICES]: true,
  [KEEPS_LARGE_HEAD]: true,
  [KEEPS_TAG_HEADER]: true,
  encode: (value) => (value instanceof OpaqueBytes ? value : msgpack.encode(value)),
  decode: (bytes) => {
    // The decoder would throw, which takes longer than the whole read.
    if (isCollectionHead(bytes)) return new OpaqueBytes(bytes)
    try {
      return unpack(bytes)
    } catch {
      return new OpaqueBytes(bytes)
    }
  },
}

/** Returns the value that a client with `redisCodec` stores as exactly `value`. */
export const clientValueOf = (value: Value): unknown =>
  value.type === 'integer' ? value.integer : new OpaqueBytes(value.bytes)

/** Returns the string that `GET` shows for a value that `redisCodec` has decoded. */
export const stringOfDecoded = (value: unknown): Buffer =>
  value instanceof OpaqueBytes ? redisStringOf({ type: 'bytes', bytes: value }) : toRedisString(value)

/** Returns the Redis type of a value that `redisCodec` has decoded, or `tagged` for a value that no command shows. */
export const typeOfDecoded = (value: unknown): string =>
  value instanceof OpaqueBytes ? (isTaggedValue(value) ? 'tagged' : redisTypeOf(value)) : 'string'

/** Returns true if `redisCodec` has decoded the head of a large string. */
export const isDecodedLargeHead = (value: unknown): boolean =>
  value instanceof OpaqueBytes && isLargeValueHead(value)
