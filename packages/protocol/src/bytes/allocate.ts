// Allocates memory for bytes that outlive their frame. A slice keeps its whole slab alive, so only bytes of similar lifetimes may share a
// slab (docs/correctness.md, rule 55).

/**
 * V8 keeps typed arrays up to this length on its own heap. Asking for the `buffer` or a view of such an array moves it off the heap, which
 * takes ten times as long as a copy. A larger array takes 1 us or more to allocate separately, but only 0.2 us to slice from a pool.
 */
export const ON_HEAP_BYTES_MAX = 64
/** Largest allocation served from Node's buffer pool, whose slabs are 8 KiB, or 64 KiB in `quorate serve` and later versions of Node 26. */
const POOLED_BYTES_MAX = 1_024
/** Largest allocation served from this module's slabs. The unused end of a slab is shorter than this. */
const SLICE_BYTES_MAX = 16_384
/** Kept below 128 KiB, the threshold at which glibc uses a fresh mmap for each allocation. */
const SLAB_BYTES = 122_880
const ALIGNMENT = 8
/** From this length on, bytes are shared instead of copied where their owner allows it. A shorter copy costs less than the bookkeeping. */
export const SHARED_BYTES_MIN = 4_096

/** Cuts consecutive slices from one slab after the other. The garbage collector frees a slab after its last slice. */
class Slabs {
  #slab: ArrayBufferLike = new ArrayBuffer(0)
  #used = 0

  slice(length: number): Uint8Array {
    if (this.#used + length > this.#slab.byteLength) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES).buffer
      this.#used = 0
    }
    const bytes = new Uint8Array(this.#slab, this.#used, length)
    this.#used += Math.ceil(length / ALIGNMENT) * ALIGNMENT
    return bytes
  }
}

const transientSlabs = new Slabs()
/**
 * Holds nothing but the payloads of log entries. The log's tail keeps the newest payloads and drops the oldest, so it keeps hardly more
 * memory alive than the lengths that it counts. If payloads shared slabs with frames, a load of mostly reads would leave one payload in
 * each slab, and 4 MiB of entries would keep hundreds of MiB alive. Only a leader's entry with one small section takes a further copy for
 * this. Counting whole slabs instead would shorten the tail under writes, and a buffer for each payload takes five times as long to
 * allocate.
 */
const payloadSlabs = new Slabs()

/**
 * Returns uninitialized memory, which the caller must fill completely. A small array pins one slab of Node's pool, so a holder that may
 * keep it for long needs `unpooled`.
 */
export function allocOwned(length: number): Uint8Array {
  if (length <= ON_HEAP_BYTES_MAX) return new Uint8Array(length)
  const bytes = length > POOLED_BYTES_MAX ? Buffer.allocUnsafeSlow(length) : Buffer.allocUnsafe(length)
  return new Uint8Array(bytes.buffer, bytes.byteOffset, length)
}

export function ownedCopy(bytes: Uint8Array): Uint8Array {
  const copy = allocOwned(bytes.length)
  copy.set(bytes)
  return copy
}

/** Like `allocOwned`, for short-lived bytes such as frames in transit. These bytes are never passed to user code. */
export function allocTransient(length: number): Uint8Array {
  return length <= POOLED_BYTES_MAX || length > SLICE_BYTES_MAX
    ? allocOwned(length)
    : transientSlabs.slice(length)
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

/** Returns bytes that keep no slab alive: the same array, or else a copy. */
export function unpooled(bytes: Uint8Array): Uint8Array {
  return bytes.length <= ON_HEAP_BYTES_MAX || !fillsItsBuffer(bytes) ? new Uint8Array(bytes) : bytes
}

const mayKeep = (view: Uint8Array): boolean => view.length >= SHARED_BYTES_MIN && fillsItsBuffer(view)

/**
 * Takes a view of a frame that a node has received, and returns bytes that may outlive the frame until their request ends: the view
 * itself, or else a copy.
 */
export function retained(view: Uint8Array): Uint8Array {
  return mayKeep(view) ? view : transientCopy(view)
}

/** Like `retained`, for the payload of a log entry, which may stay in the log's tail for any time. Joins the parts. */
export function retainedPayload(parts: readonly Uint8Array[]): Uint8Array {
  const [first] = parts
  if (parts.length === 1 && first !== undefined && mayKeep(first)) return first
  const length = lengthOfParts(parts)
  const isSliced = length > ON_HEAP_BYTES_MAX && length <= SLICE_BYTES_MAX
  return concatParts(parts, isSliced ? payloadSlabs.slice(length) : allocOwned(length))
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
