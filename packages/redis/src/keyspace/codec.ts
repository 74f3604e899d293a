// The codec through which Redis clients access the values of native clients.
import { type Codec, resolveCodec } from '@quorate/client'
import {
  createBoundedUnpacker,
  isCollectionHead,
  KEEPS_LARGE_HEAD,
  QUOTES_WHOLE_KEYS,
  KEEPS_TAG_HEADER,
  READS_SLICES,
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
  Readonly<
    Record<
      typeof KEEPS_TAG_HEADER | typeof KEEPS_LARGE_HEAD | typeof QUOTES_WHOLE_KEYS | typeof READS_SLICES,
      true
    >
  > = {
  [READS_SLICES]: true,
  [KEEPS_LARGE_HEAD]: true,
  [KEEPS_TAG_HEADER]: true,
  [QUOTES_WHOLE_KEYS]: true,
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
