// Keeps short arrays out of the calls in which Node can abort.
//
// V8 gives a short array its own memory only when somebody asks for its `buffer`. Since 26.8, Node asks inside the fast API calls of
// `crc32`, `isUtf8`, and a Buffer's `compare`, `equals`, `indexOf` and `copy` (nodejs/node#65086), as it does in `write`. The allocation can
// start a garbage collection. If that discards the caller's optimized code, V8 aborts with "Lazy deopt after a fast API call".
//
// Views, and Buffers from Node's pool, are safe. Arrays from `new Uint8Array`, `slice`, `Buffer.alloc` or `Buffer.allocUnsafeSlow` are not.
import { ON_HEAP_BYTES_MAX } from './allocate.ts'

/** Returns the same array, ready for those calls. It only moves the allocation before the call, and skips the slow getter where it can. */
export function offHeap<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  if (bytes.length <= ON_HEAP_BYTES_MAX && bytes.byteOffset === 0) void bytes.buffer
  return bytes
}

/** Like `Buffer.compare`, but leaves short arrays on the heap. */
export function compareBytes(one: Uint8Array, other: Uint8Array): number {
  const common = Math.min(one.length, other.length)
  if (common > ON_HEAP_BYTES_MAX) return Buffer.compare(one, other)
  for (let at = 0; at < common; at += 1) {
    const difference = (one[at] ?? 0) - (other[at] ?? 0)
    if (difference !== 0) return Math.sign(difference)
  }
  return Math.sign(one.length - other.length)
}
