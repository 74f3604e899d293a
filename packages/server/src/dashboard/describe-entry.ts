// Turns a stored entry into what the key browser shows, without knowing which codec wrote it.
//
// Keys are shown whole. Text is cut at 16,384 characters, binary values at 8 KiB, and a member of a collection at 1,000 characters.
// Invisible characters and direction marks appear as highlighted escapes.
import { isUtf8 } from 'node:buffer'
import type { EntryRow, ShownValue } from '@quorate/dashboard'
import { anyCodec, formatValue, tryDecompress } from '@quorate/inspection'
import {
  decodeCollectionHeader,
  decodeLargeValueHead,
  decodeLimitValue,
  decodeLockValue,
  decodeTaggedValue,
  isCompressedValue,
  isLargeValueHead,
  isPlaceholder,
  limits,
  type ScannedEntry,
  storeOfKey,
  type Value,
  withoutDatabase,
} from '@quorate/protocol'

/** The maximum number of characters of a value that are sent to the page. */
const VALUE_MAX = 16_384
const INTEGER_BYTES = 8

/** `t` is the time of the read on the log clock. */
export function entryRow({ key, value, expiresAt }: ScannedEntry, t: number): EntryRow {
  const name = withoutDatabase(key)
  return {
    id: Buffer.from(key).toString('hex'),
    name: bytesText(name),
    isBinary: !isUtf8(name),
    database: storeOfKey(key),
    type: decode(value).type,
    bytes: value.type === 'integer' ? INTEGER_BYTES : sizeOf(value.bytes),
    leftMs: expiresAt === 0 ? null : Math.max(0, expiresAt - t),
  }
}

const sizeOf = (bytes: Uint8Array): number =>
  decodeLargeValueHead(bytes)?.length ?? bytes.length + (decodeCollectionHeader(bytes)?.pageBytes ?? 0)

/** Returns null for a collection, a value that is large as stored or when decompressed, and a value that is still being loaded. */
export function shownValue(stored: Value): ShownValue | null {
  const { value: plain, compressed } = decode(stored)
  const original = compressed && tryDecompress(compressed, limits.valueBytes)
  const value = original ? decode({ type: 'bytes', bytes: original }).value : plain
  if (value === undefined) return null
  if (value instanceof Uint8Array)
    return cut('hex', Buffer.from(value.subarray(0, VALUE_MAX)).toString('hex'))
  if (typeof value !== 'string') return cut('json', formatValue(value))
  return cut(isJsonDocument(value) ? 'json' : 'text', value)
}

/** Converts bytes to text. If they are not UTF-8, everything but printable ASCII is escaped like `\xff`, as in `redis-cli`. */
export function bytesText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes)
  if (isUtf8(buffer)) return buffer.toString()
  return buffer
    .toString('latin1')
    .replaceAll(/[^ -~]|\\/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

const cut = (format: ShownValue['format'], text: string): ShownValue => ({
  format,
  text: text.slice(0, VALUE_MAX),
  isCut: text.length > VALUE_MAX,
})

function decode(outer: Value): {
  readonly type: string
  readonly value?: unknown
  readonly compressed?: Uint8Array
} {
  const stored = (outer.type === 'bytes' ? decodeTaggedValue(outer.bytes)?.value : undefined) ?? outer
  if (stored.type === 'integer') return { type: 'number', value: stored.integer }
  const { bytes } = stored
  if (isPlaceholder(bytes)) return { type: 'loading' }
  if (isLargeValueHead(bytes)) return { type: 'large value' }
  // A node lists many entries in one turn, so only `shownValue` decompresses.
  if (isCompressedValue(bytes)) return { type: 'compressed', compressed: bytes }
  const header = decodeCollectionHeader(bytes)
  if (header !== null) return { type: header.type }
  const lock = decodeLockValue(bytes)
  if (lock !== null) return { type: 'lock', value: lock }
  const buckets = decodeLimitValue(bytes)
  if (buckets !== null) return { type: 'limit', value: buckets }
  const value = anyCodec.decode(bytes)
  return { type: typeOf(value), value }
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (value instanceof Uint8Array) return 'bytes'
  if (value instanceof Date) return 'date'
  return Array.isArray(value) ? 'array' : typeof value
}

/** Redis clients store their objects as JSON in strings. */
function isJsonDocument(text: string): boolean {
  if (!/^[[{]/.test(text)) return false
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
