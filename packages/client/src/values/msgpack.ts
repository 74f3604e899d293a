// The default codec: MessagePack, without msgpackr's own record extension, so that any MessagePack decoder can read it.
import { Packr, isNativeAccelerationEnabled } from 'msgpackr'
import type { Codec } from './codec.ts'
import { plainData } from './plain-data.ts'

const supportedTypes = { bytes: true, nonFinite: true, bigInt: true } as const
const BYTE_ORDER_MARK = Buffer.of(0xef, 0xbb, 0xbf)

export function createMsgpackCodec(): Codec {
  // `copyBuffers`: byte arrays inside a value get memory of their own. As views they would share it, and keep all of it alive.
  const packr = new Packr({ useRecords: false, copyBuffers: true })
  return {
    encode: (value) => packr.pack(plainData(value, supportedTypes)),
    decode: (bytes) => packr.unpack(isNativeAccelerationEnabled ? bytes : preserveBom(bytes)) as unknown,
  }
}

/**
 * Returns bytes from which msgpackr decodes strings with their byte order marks. Without its native part msgpackr passes strings of more
 * than 64 bytes, and nothing else, to a `TextDecoder`, as sub-arrays of what it reads. The decoder drops one byte order mark at the
 * beginning, so the sub-array begins with one more.
 */
function preserveBom(bytes: Uint8Array): Uint8Array {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).includes(BYTE_ORDER_MARK)
    ? new BomPreservingBytes(bytes)
    : bytes
}

/** Bytes whose sub-arrays begin with a second byte order mark if they begin with one. */
class BomPreservingBytes extends Uint8Array {
  /** Copies are plain arrays: they become bytes of the decoded value. */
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
