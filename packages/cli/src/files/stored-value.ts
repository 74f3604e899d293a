// Converts between values in a file and the bytes stored in the cluster. An export writes a decoded value only if importing it would
// reproduce the same bytes, because JSON cannot tell a BigInt from a string, or one codec from another.
//
// A second member with the bytes beside a readable value would make an import ignore edits of the value. A `Date`, `Map` or `Set` is
// written as bytes too. A notation such as `{"date":"..."}` would change the meaning of existing files, and an older import would store
// it as an object. CSV gets the column `evict` only when an entry needs it, because applications rely on the five other columns.
import { type Codec, resolveCodec } from '@quorate/client'
import {
  decodeLockValue,
  isCollectionHead,
  KEEPS_TAG_HEADER,
  READS_SLICES,
  STORED_VALUE_BYTES_MAX,
} from '@quorate/protocol'
import { type StoredValue, InvalidEntryError } from './entry.ts'

export const codecNames = ['msgpack', 'json', 'raw'] as const
/** The codecs that a file may name. */
export type FileCodec = (typeof codecNames)[number]
const codecs = { msgpack: resolveCodec('msgpack'), json: resolveCodec('json'), raw: resolveCodec('raw') }

/** Like `raw`, but it leaves the tags of an entry in its bytes, unchecked. */
export const storedCodec: Codec & Readonly<Record<typeof KEEPS_TAG_HEADER | typeof READS_SLICES, true>> = {
  ...codecs.raw,
  [KEEPS_TAG_HEADER]: true,
  [READS_SLICES]: true,
}

/**
 * Encodes a value as a client with this codec would store it.
 * @throws InvalidEntryError, or the codec's QuorateError.
 */
export function encodeStored(value: unknown, codec: FileCodec): StoredValue {
  if (Number.isSafeInteger(value) && !Object.is(value, -0)) return value as number
  const bytes = codecs[codec].encode(value)
  if (bytes.length > STORED_VALUE_BYTES_MAX)
    throw new InvalidEntryError(
      `a value must be at most ${STORED_VALUE_BYTES_MAX} bytes, got ${bytes.length}`,
    )
  return bytes
}

/** Writes and reads values in one file format. Both methods throw for a value that the format cannot represent. */
export interface ValueSerializer<Written> {
  write(value: unknown): Written
  read(written: Written, codec: FileCodec): unknown
}

/** Returns the serialized value and its codec, or null if the value would not round-trip to the same bytes. */
export function formatLossless<Written>(
  stored: StoredValue,
  serializer: ValueSerializer<Written>,
): { readonly written: Written; readonly codec: FileCodec } | null {
  if (typeof stored === 'number') return { written: serializer.write(stored), codec: 'msgpack' }
  // An ASCII first byte identifies JSON. In MessagePack it would encode a small integer, which cannot occur because integers are stored
  // without a codec.
  const codec = (stored[0] ?? 0) < 0x80 ? 'json' : 'msgpack'
  try {
    const written = serializer.write(codecs[codec].decode(stored))
    const again = encodeStored(serializer.read(written, codec), codec)
    return typeof again !== 'number' && Buffer.compare(again, stored) === 0 ? { written, codec } : null
  } catch {
    // The bytes were not written by this codec, or the file format cannot represent the value.
    return null
  }
}

export const isLock = (stored: StoredValue): boolean =>
  typeof stored !== 'number' && decodeLockValue(stored) !== null

export const isCollection = (stored: StoredValue): boolean =>
  typeof stored !== 'number' && isCollectionHead(stored)

export const sizeOf = (key: Uint8Array, stored: StoredValue): number =>
  key.length + (typeof stored === 'number' ? 8 : stored.length)
