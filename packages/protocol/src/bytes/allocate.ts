// Allocates memory for bytes that outlive their frame.

/**
 * The smallest allocation that comes from a pool. V8 keeps arrays of up to 64 bytes on its own heap. A larger array takes 1 us or more to
 * allocate separately, but only 0.2 us to slice from a pool.
 */
const POOLED_BYTES_MIN = 65
/** Largest allocation served from Node's buffer pool, whose slabs are 8 KiB, or 64 KiB in later versions of Node 24. */
const POOLED_BYTES_MAX = 1_024
/**
 * Largest allocation served from this module's slabs. A slice keeps its whole slab alive, which is at most 120 times the slice's length, as
 * in Node 20's pool.
 */
const TRANSIENT_BYTES_MAX = 16_384
/** Kept below 128 KiB, the threshold at which glibc uses a fresh mmap for each allocation. */
const SLAB_BYTES = 122_880
const ALIGNMENT = 8
/** From this length on, bytes are shared instead of copied where their owner allows it. A shorter copy costs less than the bookkeeping. */
export const SHARED_BYTES_MIN = 4_096

let slab: ArrayBufferLike = new ArrayBuffer(0)
let used = 0

/** Returns uninitialized memory, which the caller must fill completely. A small array pins at most one slab of Node's pool. */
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

/** Returns true if a view keeps at most a sixteenth more memory alive than its length, which is what the memory limits count. */
export function fillsItsBuffer({ length, buffer }: Uint8Array): boolean {
  return buffer.byteLength - length <= length >> 4
}

/** Takes a view of a frame that a node has received, and returns bytes that may outlive the frame: the view itself, or else a copy. */
export function retained(view: Uint8Array): Uint8Array {
  return view.length >= SHARED_BYTES_MIN && fillsItsBuffer(view) ? view : transientCopy(view)
}

export function lengthOfParts(parts: readonly Uint8Array[]): number {
  let length = 0
  for (const part of parts) length += part.length
  return length
}

/** Copies the parts into `target`, from the offset `start` on. */
export function concatParts(
  parts: readonly Uint8Array[],
  target: Uint8Array = allocTransient(lengthOfParts(parts)),
  start = 0,
): Uint8Array {
  let at = start
  for (const part of parts) {
    target.set(part, at)
    at += part.length
  }
  return target
}
