// The MessagePack form of users' values. Clients write it, and a leader reads it when a Redis command meets such a value.
import { type Options, Packr, isNativeAccelerationEnabled } from 'msgpackr'
import { hasBufferMark } from './msgpack-buffers.ts'
import { registerExtension } from './msgpack-extension.ts'
import { type Reviver, unpacking } from './msgpack-instance.ts'

const BYTE_ORDER_MARK = Buffer.of(0xef, 0xbb, 0xbf)
/** MessagePack never uses this type byte. msgpackr would decode it as an object that all its callers share. */
const NEVER_USED = 0xc1
/** Each definition of one of msgpackr's records begins with one of these. */
const RECORD_HEADERS = [Buffer.of(0xd4, 0x72), Buffer.of(0xd5, 0x72)]
/** Each field takes at least one byte, so records pass unless their field names are longer than this on average. */
const NAME_LENGTH_PER_BYTE_MAX = 64

export interface ValuePacker {
  /** A value with a `Date`, `Map`, `Set`, `-0` or an object of more than 65,535 fields must have passed through `toPackable`. */
  readonly pack: (value: unknown) => Uint8Array
  readonly unpack: (bytes: Uint8Array) => unknown
}

/**
 * Returns a client's packer. `revive` decides what `unpack` returns for an instance of a registered class. With `keepsBuffers`, it
 * returns the binary data of a marked value as `Buffer`s.
 */
export function createValuePacker(revive: Reviver, keepsBuffers = false): ValuePacker {
  return packerWith(revive, {}, keepsBuffers)
}

/**
 * Returns the `unpack` of a node, which prints the result while its shards wait. It refuses two of msgpackr's own extensions, which
 * Quorate never writes, where they make a value far larger than its bytes. References can double the size with every few bytes, and
 * records can repeat a long field name for every two bytes. Only a user's own codec can write such a value, and the dashboard and Redis
 * clients then get its stored bytes.
 */
export function createBoundedUnpacker(revive: Reviver): ValuePacker['unpack'] {
  const { unpack } = packerWith(revive, { structuredClone: false })
  return (bytes) => {
    const value = unpack(bytes)
    if (mayHaveRecords(value, bytes) && lengthOfNames(value) > NAME_LENGTH_PER_BYTE_MAX * bytes.length)
      throw new RangeError('the records of the value repeat too many long field names')
    return value
  }
}

function mayHaveRecords(value: unknown, bytes: Uint8Array): boolean {
  if (!isContainer(value)) return false
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  return RECORD_HEADERS.some((header) => buffer.includes(header))
}

const isContainer = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)

/** Returns the total length of the field names at every depth. */
function lengthOfNames(value: unknown): number {
  if (!isContainer(value)) return 0
  let length = 0
  if (Array.isArray(value) || value instanceof Map || value instanceof Set)
    for (const child of value) length += lengthOfNames(child)
  else for (const [name, child] of Object.entries(value)) length += name.length + lengthOfNames(child)
  return length
}

function packerWith(
  revive: Reviver,
  options: Pick<Options, 'structuredClone'>,
  keepsBuffers = false,
): ValuePacker {
  registerExtension()
  // `copyBuffers` gives each decoded byte array its own memory. A view would keep the whole encoded value alive.
  // Without `useToJSON: false`, msgpackr would call the field `toJSON` of an object that also has a field `constructor`.
  const packr = new Packr({ useRecords: false, copyBuffers: true, useToJSON: false, ...options })
  return {
    pack: (value) => packr.pack(value),
    unpack: (bytes) => {
      if (bytes[0] === NEVER_USED) throw new Error('no MessagePack value begins with 0xc1')
      // A reviver may itself unpack a value.
      const outer = unpacking.revive
      unpacking.revive = revive
      try {
        if (keepsBuffers && hasBufferMark(bytes)) return packr.unpack(bufferSource(bytes)) as unknown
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

/** Returns an input from which msgpackr copies binary data as `Buffer`s. Its copies have the species of the input. */
function bufferSource(bytes: Uint8Array): Uint8Array {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  return isNativeAccelerationEnabled || !buffer.includes(BYTE_ORDER_MARK)
    ? buffer
    : new BomPreservingBuffer(bytes)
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

class BomPreservingBuffer extends BomPreservingBytes {
  static override get [Symbol.species](): typeof Uint8Array {
    return newBuffer as unknown as typeof Uint8Array
  }
}

/** Is called with `new`. `Buffer` itself would print a deprecation warning. */
function newBuffer(length: number): Buffer {
  return Buffer.alloc(length)
}
