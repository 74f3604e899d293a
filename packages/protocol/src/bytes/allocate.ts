// Memory for bytes that outlive their frame.

/** V8 keeps arrays up to 64 bytes on its heap. Memory of its own for a larger one costs 1 us or more, a piece of a pool 0.2 us. */
const POOLED_BYTES_MIN = 65
/** The longest pieces of Node's pool, which has slabs of 8 KiB. */
const POOLED_BYTES_MAX = 1_024
/** The longest pieces of the slabs in this file. A piece pins at most 120 times its length, as in Node's pool. */
const TRANSIENT_BYTES_MAX = 16_384
/** Less than 128 KiB: from there on glibc maps memory anew each time. */
const SLAB_BYTES = 122_880
const ALIGNMENT = 8

let slab: ArrayBufferLike = new ArrayBuffer(0)
let used = 0

/** Returns memory that the caller has to fill completely. A small array pins at most one slab of Node's 8 KiB pool. */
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

/** As `allocOwned`, for bytes that are not kept for long: frames on their way, entries in the log's tail. A user never gets such bytes. */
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
