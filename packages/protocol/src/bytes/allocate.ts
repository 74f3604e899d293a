// Allocates memory for bytes that outlive their frame.

/**
 * The smallest allocation that comes from a pool. V8 keeps arrays of up to 64 bytes on its own heap. A larger array takes 1 us or more to
 * allocate separately, but only 0.2 us to slice from a pool.
 */
const POOLED_BYTES_MIN = 65
/** Largest allocation served from Node's buffer pool, whose slabs are 8 KiB. */
const POOLED_BYTES_MAX = 1_024
/**
 * Largest allocation served from this module's slabs. A slice keeps its whole slab alive, which is at most 120 times the slice's length, as
 * in Node's pool.
 */
const TRANSIENT_BYTES_MAX = 16_384
/** Kept below 128 KiB, the threshold at which glibc uses a fresh mmap for each allocation. */
const SLAB_BYTES = 122_880
const ALIGNMENT = 8

let slab: ArrayBufferLike = new ArrayBuffer(0)
let used = 0

/** Returns uninitialized memory, which the caller must fill completely. A small array pins at most one 8 KiB slab of Node's pool. */
export function allocOwned(length: number): Uint8Array {
  if (length < POOLED_BYTES_MIN) return new Uint8Array(length)
  const bytes = length > POOLED_BYTES_MAX ? Buffer.allocUnsafeSlow(length) : Buffer.allocUnsafe(length)
  return new Uint8Array(bytes.buffer, bytes.byteOffset, length)
}

export function ownedCopy(bytes: Uint8Array): Uint8Array {
  const copy = allocOwned(bytes.length)
  copy.set(bytes)
  return copy
}

/**
 * Like `allocOwned`, for short-lived bytes such as frames in transit and entries in the log's tail. These bytes are never passed to user
 * code.
 */
export function allocTransient(length: number): Uint8Array {
  if (length <= POOLED_BYTES_MAX || length > TRANSIENT_BYTES_MAX) return allocOwned(length)
  if (used + length > slab.byteLength) {
    slab = Buffer.allocUnsafeSlow(SLAB_BYTES).buffer
    used = 0
  }
  const bytes = new Uint8Array(slab, used, length)
  used += Math.ceil(length / ALIGNMENT) * ALIGNMENT
  return bytes
}

export function transientCopy(bytes: Uint8Array): Uint8Array {
  const copy = allocTransient(bytes.length)
  copy.set(bytes)
  return copy
}
