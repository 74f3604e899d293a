// Between a value in a file and the bytes in the cluster. An export shows a value only if an import makes the same bytes of it (decision 43).
import { type CodecName, resolveCodec } from '@quorate/client'
import { limits, decodeLockValue } from '@quorate/protocol'
import { type StoredValue, InvalidEntryError } from './entry.ts'

export const codecNames = ['msgpack', 'json', 'raw'] as const
const codecs = { msgpack: resolveCodec('msgpack'), json: resolveCodec('json'), raw: resolveCodec('raw') }

/** Returns what a client with this codec stores for the value. @throws UnfitError, or the codec's QuorateError. */
export function encodeStored(value: unknown, codec: CodecName): StoredValue {
  if (Number.isSafeInteger(value) && !Object.is(value, -0)) return value as number
  const bytes = codecs[codec].encode(value)
  if (bytes.length > limits.valueBytes)
    throw new InvalidEntryError(`a value must be at most ${limits.valueBytes} bytes, got ${bytes.length}`)
  return bytes
}

/** How one format writes a value, and reads it again. Both throw for a value that the format cannot hold. */
export interface ValueSerializer<Written> {
  write(value: unknown): Written
  read(written: Written, codec: CodecName): unknown
}

/** Returns the value as the format writes it, with its codec; null if no value of a codec would come back as these bytes. */
export function formatLossless<Written>(
  stored: StoredValue,
  serializer: ValueSerializer<Written>,
): { readonly written: Written; readonly codec: CodecName } | null {
  if (typeof stored === 'number') return { written: serializer.write(stored), codec: 'msgpack' }
  // JSON begins with ASCII. In MessagePack such a byte is a small integer, which never reaches a codec.
  const codec = (stored[0] ?? 0) < 0x80 ? 'json' : 'msgpack'
  try {
    const written = serializer.write(codecs[codec].decode(stored))
    const again = encodeStored(serializer.read(written, codec), codec)
    return typeof again !== 'number' && Buffer.compare(again, stored) === 0 ? { written, codec } : null
  } catch {
    // These bytes are not of this codec, or the format cannot hold their value.
    return null
  }
}

export const isLock = (stored: StoredValue): boolean =>
  typeof stored !== 'number' && decodeLockValue(stored) !== null

export const sizeOf = (key: Uint8Array, stored: StoredValue): number =>
  key.length + (typeof stored === 'number' ? 8 : stored.length)
