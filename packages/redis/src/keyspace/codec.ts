// The values of other clients as Redis clients see them.
import { type Codec, resolveCodec } from '@quorate/client'

const msgpack = resolveCodec('msgpack')

/** Bytes that a client with another codec has written: JSON, or whatever it likes. They are written again as they are. */
class OpaqueBytes extends Uint8Array {}

/**
 * Writes MessagePack, as clients do by default. Bytes that are no MessagePack stay bytes. JSON text never is: its first byte would be a
 * small number, with further bytes behind it.
 */
export const redisCodec: Codec = {
  encode: (value) => (value instanceof OpaqueBytes ? value : msgpack.encode(value)),
  decode: (bytes) => {
    try {
      return msgpack.decode(bytes)
    } catch {
      return new OpaqueBytes(bytes)
    }
  },
}
