// Decodes stored values without knowing which codec the application used.
import { type Codec, resolveCodec } from '@quorate/client'
import {
  createBoundedUnpacker,
  createValuePacker,
  decodeCollectionHeader,
  decompressValue,
  describeInstance,
} from '@quorate/protocol'

const msgpack = resolveCodec('msgpack')
/** `stringify` also reads the values of the codec `json`. */
const stringify = resolveCodec('stringify')
const nodeDecoders = [{ decode: createBoundedUnpacker(describeInstance) }, stringify]
const clientDecoders = [{ decode: createValuePacker(describeInstance).unpack }, stringify]

/** The codec of a node's own clients. It encodes as MessagePack, the client's default, and decodes with `decodeAny`. */
export const anyCodec: Codec = {
  encode: (value) => msgpack.encode(value),
  decode: (bytes) => decodeAny(bytes, nodeDecoders),
}

/**
 * Like `anyCodec`, but also decompresses, and follows msgpackr's references. A node does not use it, because a page of small entries could
 * then hold up its shards.
 */
export const commandLineCodec: Codec = {
  encode: (value) => msgpack.encode(value),
  decode: (bytes) => decodeAny(tryDecompress(bytes) ?? bytes, clientDecoders),
}

/**
 * Tries MessagePack first, then JSON. JSON text longer than one character is never valid MessagePack, because it would parse as a small
 * integer followed by trailing bytes. A value that is in neither format, or that cannot be printed, is returned as raw bytes.
 */
function decodeAny(bytes: Uint8Array, decoders: readonly Pick<Codec, 'decode'>[]): unknown {
  // The client then fails a `get` with WRONG_TYPE, and describes the collection in a scan or a watch.
  if (decodeCollectionHeader(bytes) !== null) throw new TypeError('a Redis collection has no single value')
  for (const codec of decoders) {
    try {
      const value = codec.decode(bytes)
      if (isPrintable(value, bytes.length)) return value
    } catch {
      // Try the next codec.
    }
  }
  return bytes
}

/** Like `decompressValue`, but returns null for a value that is damaged or too large. */
export function tryDecompress(stored: Uint8Array, bytesMax?: number): Uint8Array | null {
  try {
    return decompressValue(stored, bytesMax)
  } catch {
    return null
  }
}

/**
 * The nesting depth is limited because printing is recursive. The built-in codecs write at most 100 levels, but raw bytes and other codecs
 * may nest to any depth.
 */
const DEPTH_MAX = 500

/**
 * Detects circular values, which a MessagePack extension allows, by counting elements. Each encoded element takes at least one byte, so a
 * value with more elements than bytes must reference itself.
 */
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
  // The client would mistake undefined for a missing key.
  return value !== undefined && fits(value, 0)
}
