// The MessagePack form of users' values. Clients write it, and a leader reads it when a Redis command meets such a value.
import { Packr, isNativeAccelerationEnabled } from 'msgpackr'
import { registerExtension } from './msgpack-extension.ts'
import { type Reviver, unpacking } from './msgpack-instance.ts'

const BYTE_ORDER_MARK = Buffer.of(0xef, 0xbb, 0xbf)
/** MessagePack never uses this type byte. msgpackr would decode it as an object that all its callers share. */
const NEVER_USED = 0xc1

export interface ValuePacker {
  /** A value with a `Date`, `Map`, `Set`, `-0` or an object of more than 65,535 fields must have passed through `toPackable`. */
  readonly pack: (value: unknown) => Uint8Array
  readonly unpack: (bytes: Uint8Array) => unknown
}

/** `revive` decides what `unpack` returns for an instance of a registered class. */
export function createValuePacker(revive: Reviver): ValuePacker {
  registerExtension()
  // `copyBuffers` gives each decoded byte array its own memory. A view would keep the whole encoded value alive.
  // Without `useToJSON: false`, msgpackr would call the field `toJSON` of an object that also has a field `constructor`.
  const packr = new Packr({ useRecords: false, copyBuffers: true, useToJSON: false })
  return {
    pack: (value) => packr.pack(value),
    unpack: (bytes) => {
      if (bytes[0] === NEVER_USED) throw new Error('no MessagePack value begins with 0xc1')
      // A reviver may itself unpack a value.
      const outer = unpacking.revive
      unpacking.revive = revive
      try {
        return packr.unpack(isNativeAccelerationEnabled ? bytes : preserveBom(bytes)) as unknown
      } finally {
        unpacking.revive = outer
      }
    },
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
