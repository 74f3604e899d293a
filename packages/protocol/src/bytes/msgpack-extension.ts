// The stored form of `Date`, `Map`, `Set` and `-0` (packages/protocol/README.md, "Share values with the Node.js client"). On its own,
// msgpackr would return a `Map` as an object, a `Set` as an array and `-0` as 0. With `v8.serialize` or a header instead, an older client
// could read no row that contains a `Date`.
import { types } from 'node:util'
import { addExtension } from 'msgpackr'
import { INSTANCE_HEADER, registerInstanceExtension } from './msgpack-instance.ts'

/**
 * The extension type of a `Map` or `Set`. All users of msgpackr in a process share its extensions, so the number lies outside the range
 * that msgpackr gives to applications (1 to 100). Older clients must not know it: they then fail instead of returning another value.
 * msgpackr reserves this number for itself but does not use it, so check that when you update the pinned version.
 */
const COLLECTION = 0x6d
/** An array follows these bytes. It holds `MAP` and then keys and values in turns, or `SET` and then the members. */
const COLLECTION_HEADER = Uint8Array.of(0xd4, COLLECTION, 0)
const [MAP, SET] = [0, 1]

/** `ext 32`, room for the length, the extension type, and msgpackr's number for `Uint8Array`. */
const UINT8_ARRAY_HEADER = Uint8Array.of(0xc9, 0, 0, 0, 0, 0x74, 1)
const NEGATIVE_ZERO = Uint8Array.of(0xcb, 0x80, 0, 0, 0, 0, 0, 0, 0)
const TIMESTAMP_64_HEADER = Uint8Array.of(0xd7, 0xff)
const TIMESTAMP_96_HEADER = Uint8Array.of(0xc7, 12, 0xff)
/** MessagePack has no invalid timestamp. This is msgpackr's form of it. */
const INVALID_DATE = Uint8Array.of(0xd4, 0xff, 0xff)

/** msgpackr writes every object as a `map 16`, and throws if it has more fields than this. A larger one must pass through `toPackable`. */
export const MAP_16_FIELDS_MAX = 0xff_ff

/** Bytes that msgpackr writes unchanged, followed by the items, if any. The class is private, so other users' output stays the same. */
class Prepacked {
  readonly bytes: Uint8Array
  readonly items: readonly unknown[] | undefined

  constructor(bytes: Uint8Array, items?: readonly unknown[]) {
    this.bytes = bytes
    this.items = items
  }
}

let isRegistered = false

export function registerExtension(): void {
  if (isRegistered) return
  isRegistered = true
  // msgpackr's types omit the further arguments of `pack`, which its own extensions use.
  addExtension({ Class: Prepacked, type: COLLECTION, pack: writePrepacked as never, read: readCollection })
  registerInstanceExtension()
}

/** Returns the form in which an instance of a registered class is packed. `data` is a checked value. */
export function packableInstance(name: string, data: unknown): unknown {
  return new Prepacked(INSTANCE_HEADER, [name, toPackable(data)])
}

/** Returns the form of a plain `Uint8Array` within a value whose binary data are `Buffer`s. It is msgpackr's extension for typed arrays. */
export function packableUint8Array(array: Uint8Array): unknown {
  const header = Buffer.from(UINT8_ARRAY_HEADER)
  header.writeUInt32BE(1 + array.length, 1)
  return new Prepacked(Buffer.concat([header, array]))
}

/** Copies a checked value of any realm into a form that msgpackr encodes without loss. */
export function toPackable(value: unknown): unknown {
  if (typeof value !== 'object' || value === null)
    return Object.is(value, -0) ? new Prepacked(NEGATIVE_ZERO) : value
  if (value instanceof Prepacked) return value
  if (Array.isArray(value)) return Array.from(value, toPackable)
  if (types.isUint8Array(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
  if (types.isDate(value)) return new Prepacked(timestampOf(value.getTime()))
  if (types.isMap(value)) return new Prepacked(COLLECTION_HEADER, [MAP, ...value].flat().map(toPackable))
  if (types.isSet(value)) return new Prepacked(COLLECTION_HEADER, [SET, ...value].map(toPackable))
  const fields: Record<string, unknown> = { ...value }
  const names = Object.keys(fields)
  for (const name of names) fields[name] = toPackable(fields[name])
  // msgpackr writes a large `Map` as a `map 32`, which every release decodes as an object.
  return names.length > MAP_16_FIELDS_MAX ? new Map(Object.entries(fields)) : fields
}

/**
 * Returns MessagePack's timestamp, but never its 32-bit form. For 256 seconds of the year 2097, that form begins like a byte order mark,
 * and clients without msgpackr's native addon would read an invalid date.
 */
function timestampOf(ms: number): Uint8Array {
  if (Number.isNaN(ms)) return INVALID_DATE
  const seconds = Math.floor(ms / 1_000)
  const nanoseconds = (ms - seconds * 1_000) * 1_000_000
  const isShort = seconds >= 0 && seconds < 2 ** 32
  const bytes = Buffer.allocUnsafe(isShort ? 10 : 15)
  if (isShort) {
    bytes.set(TIMESTAMP_64_HEADER)
    // The nanoseconds take the upper 30 bits.
    bytes.writeUInt32BE(nanoseconds * 4, 2)
    bytes.writeUInt32BE(seconds, 6)
  } else {
    bytes.set(TIMESTAMP_96_HEADER)
    bytes.writeUInt32BE(nanoseconds, 3)
    bytes.writeBigInt64BE(BigInt(seconds), 7)
  }
  return bytes
}

function writePrepacked(
  { bytes, items }: Prepacked,
  allocate: (length: number) => { readonly target: Uint8Array; readonly position: number },
  pack: (value: unknown) => void,
): void {
  const { target, position } = allocate(bytes.length)
  target.set(bytes, position)
  if (items !== undefined) pack(items)
}

function readCollection(items: unknown): Map<unknown, unknown> | Set<unknown> {
  if (Array.isArray(items) && items[0] === SET) return new Set(items.slice(1))
  if (!Array.isArray(items) || items[0] !== MAP || items.length % 2 === 0)
    throw new Error('the extension holds neither a Map nor a Set')
  const map = new Map<unknown, unknown>()
  for (let at = 1; at < items.length; at += 2) map.set(items[at], items[at + 1])
  return map
}
