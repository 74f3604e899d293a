// The mark of a value whose binary data are `Buffer`s (packages/protocol/README.md, "Share values with the Node.js client").
//
// The mark is an outermost header in a longer form than needed, so a decoder that does not know it reads the same value. An extension type
// would make older clients fail, and the Redis ports of older nodes answer with the stored bytes.

const [FIXARRAY, ARRAY_16, ARRAY_32] = [0x90, 0xdc, 0xdd]
const [MAP_16, MAP_32] = [0xde, 0xdf]
const [BIN_8, BIN_16, BIN_32] = [0xc4, 0xc5, 0xc6]
/** A `Map`, a `Set` and an instance begin with this byte, their extension type, and a byte that msgpackr skips. */
const FIXEXT_1 = 0xd4
/**
 * A header with 32 bits has no longer form. Such a value is wrapped in msgpackr's extension for bundled strings, with two empty bundles:
 * `FIXEXT_4`, `BUNDLES`, the distance to the bundles, the value, and the bundles.
 */
const [FIXEXT_4, BUNDLES] = [0xd6, 0x62]
const WRAPPER_HEADER_BYTES = 6
const EMPTY_BUNDLES = Uint8Array.of(0xa0, 0xa0)

/** Returns a marked copy of the MessagePack of a container or of binary data. */
export function markBuffers(packed: Uint8Array): Uint8Array {
  const [type = 0, first = 0, second = 0] = packed
  if ((type & 0xf0) === FIXARRAY) return widened(ARRAY_32, type - FIXARRAY, packed.subarray(1))
  if (type === BIN_8) return widened(BIN_32, first, packed.subarray(2))
  if (type === BIN_16 || type === ARRAY_16 || type === MAP_16)
    return widened(type + 1, 256 * first + second, packed.subarray(3))
  if (type === FIXEXT_1) return Buffer.concat([Uint8Array.of(type, first, 1), packed.subarray(3)])
  const header = Buffer.of(FIXEXT_4, BUNDLES, 0, 0, 0, 0)
  header.writeUInt32BE(4 + packed.length, 2)
  return Buffer.concat([header, packed, EMPTY_BUNDLES])
}

export function hasBufferMark(bytes: Uint8Array): boolean {
  const type = bytes[0]
  if (type === BIN_32 || type === ARRAY_32 || type === MAP_32) return bytes[1] === 0 && bytes[2] === 0
  return type === FIXEXT_1 ? bytes[2] === 1 : type === FIXEXT_4 && bytes[1] === BUNDLES
}

/** Returns a view of the binary value within the wrapper of a long `Buffer`, and null for any other value. */
export function wrappedBinaryOf(bytes: Uint8Array): Uint8Array | null {
  const isWrapped = bytes[0] === FIXEXT_4 && bytes[1] === BUNDLES && bytes[WRAPPER_HEADER_BYTES] === BIN_32
  return isWrapped ? bytes.subarray(WRAPPER_HEADER_BYTES, -EMPTY_BUNDLES.length) : null
}

function widened(type: number, length: number, content: Uint8Array): Uint8Array {
  const bytes = Buffer.allocUnsafe(5 + content.length)
  bytes[0] = type
  bytes.writeUInt32BE(length, 1)
  bytes.set(content, 5)
  return bytes
}
