// This package's copy of `offHeap` in packages/protocol/src/bytes/off-heap.ts, which gives the reason. Storage does not import the protocol.

const ON_HEAP_BYTES_MAX = 64

/** Returns the same array, which Node's `crc32` and `compare` can now take without an allocation. */
export function offHeap<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  if (bytes.length <= ON_HEAP_BYTES_MAX && bytes.byteOffset === 0) void bytes.buffer
  return bytes
}
