// Decodes what applications wrote, whichever codec they wrote it with.
import { type Codec, resolveCodec } from '@quorate/client'

const msgpack = resolveCodec('msgpack')
const json = resolveCodec('json')

/**
 * Writes MessagePack, as a client does by default. Reads MessagePack first, then JSON. JSON text of more than one character is
 * never a whole MessagePack value: its first byte would be a small integer, with further bytes behind it. Bytes that are neither
 * stay bytes, and so does a value that cannot be printed.
 */
export const anyCodec: Codec = {
  encode: (value) => msgpack.encode(value),
  decode: (bytes) => {
    for (const codec of [msgpack, json]) {
      try {
        const value = codec.decode(bytes)
        if (isPrintable(value, bytes.length)) return value
      } catch {
        // Try the next codec.
      }
    }
    return bytes
  },
}

/** Printing recurses. The built-in codecs write 100 levels at most, but raw bytes and other codecs may hold any depth. */
const DEPTH_MAX = 500

/** Each part takes a byte at least. A value with more parts has references to itself, which an extension of MessagePack allows. */
function isPrintable(value: unknown, elementsMax: number): boolean {
  let elementCount = 0
  const fits = (part: unknown, depth: number): boolean => {
    elementCount += 1
    if (elementCount > elementsMax || depth > DEPTH_MAX) return false
    if (typeof part !== 'object' || part === null || ArrayBuffer.isView(part)) return true
    const parts: unknown[] =
      part instanceof Map ? [...part].flat() : part instanceof Set ? [...part] : Object.values(part)
    return parts.every((inner) => fits(inner, depth + 1))
  }
  // The client would take undefined for a missing key.
  return value !== undefined && fits(value, 0)
}
