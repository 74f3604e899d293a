// The default codec: MessagePack, without msgpackr's own record extension, so that any MessagePack decoder can read a value
// that has no `Map` or `Set`.
import { Packr, isNativeAccelerationEnabled } from 'msgpackr'
import type { Codec } from './codec.ts'
import { toPackable } from './msgpack-extension.ts'
import { plainData } from './plain-data.ts'

const supportedTypes = { bytes: true, nonFinite: true, bigInt: true, extended: true } as const
const BYTE_ORDER_MARK = Buffer.of(0xef, 0xbb, 0xbf)

export function createMsgpackCodec(): Codec {
  // `copyBuffers` gives each decoded byte array its own memory. A view would keep the whole encoded value alive.
  const packr = new Packr({ useRecords: false, copyBuffers: true })
  return {
    encode: (value) => packr.pack(plainData(value, supportedTypes, toPackable)),
    decode: (bytes) => packr.unpack(isNativeAccelerationEnabled ? bytes : preserveBom(bytes)) as unknown,
  }
}

/**
 * Wraps the input so that msgpackr preserves a string's leading byte order mark (BOM). Without its native addon, msgpackr decodes strings
 * over 64 bytes with a `TextDecoder`, which strips one BOM. Only those strings are read through `subarray`, so the wrapper's `subarray`
 * adds an extra BOM for the decoder to strip.
 */
function preserveBom(bytes: Uint8Array): Uint8Array {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).includes(BYTE_ORDER_MARK)
    ? new BomPreservingBytes(bytes)
    : bytes
}

/** A byte array whose `subarray` doubles a leading byte order mark. */
class BomPreservingBytes extends Uint8Array {
  /** Copies must be plain `Uint8Array`s, because they end up in the decoded value. */
  static get [Symbol.species](): typeof Uint8Array {
    return Uint8Array
  }

  override subarray(begin?: number, end?: number): Uint8Array<ArrayBuffer> {
    const part = this.slice(begin, end)
    return BYTE_ORDER_MARK.every((byte, index) => part[index] === byte)
      ? Buffer.concat([BYTE_ORDER_MARK, part])
      : part
  }
}
