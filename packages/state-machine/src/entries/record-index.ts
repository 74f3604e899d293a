/**
 * Maps keys to records with extendible hashing (Fagin, Nievergelt, Pippenger, Strong 1979). The upper bits of a hash select a segment,
 * which is a small open-addressing table of (hash, reference) pairs indexed by the lower bits. A full segment is split in two, so a growth
 * step takes about 50 us, however large the table is.
 */
import { assert } from '../assert.ts'
import type { RecordArena } from './record-arena.ts'

/** The number of possible hashes: 2^32. */
export const HASHES = 4_294_967_296

const FIRST_SLOTS = 16
/** A segment of this many slots takes 32 KiB. */
const SEGMENT_SLOTS = 4096
/**
 * The maximum number of hash bits that select a segment. A full segment at this depth is enlarged instead of split. With a keyed hash, that
 * practically never happens.
 */
const DEPTH_MAX = 20

interface Segment {
  /** Alternating hashes and references. A reference of 0 marks a free slot. */
  slots: Int32Array
  count: number
  /** The number of upper bits that all hashes in the segment have in common. */
  readonly depth: number
}

export class RecordIndex {
  #depth = 0
  /** The directory of segments, indexed by the upper `#depth` bits of a hash. A segment with a smaller depth appears several times. */
  #segments: Segment[] = [segment(FIRST_SLOTS, 0)]

  /** Returns the key's reference; 0 if there is none. */
  find(hash: number, records: RecordArena, bytes: Uint8Array, at: number, length: number): number {
    const { slots } = this.#segmentOf(hash)
    const last = slots.length - 2
    for (let index = (hash << 1) & last; ; index = (index + 2) & last) {
      const ref = slots[index + 1] ?? 0
      if (ref === 0) return 0
      if (slots[index] === hash && records.hasKey(ref, bytes, at, length)) return ref
    }
  }

  /**
   * Stores the first reference with each hash in `refs`, or 0. It reads no record, so a reference may point to a dropped record or to
   * another key.
   */
  findCandidates(hashes: Int32Array, count: number, refs: Int32Array): void {
    // This loop only preloads the index, because a mispredicted branch in the next loop would keep cache misses from overlapping.
    for (let key = 0; key < count; key++) {
      const hash = hashes[key] ?? 0
      const { slots } = this.#segmentOf(hash)
      refs[key] = slots[(hash << 1) & (slots.length - 2)] ?? 0
    }
    for (let key = 0; key < count; key++) {
      const hash = hashes[key] ?? 0
      const { slots } = this.#segmentOf(hash)
      const last = slots.length - 2
      let index = (hash << 1) & last
      while (slots[index] !== hash && slots[index + 1] !== 0) index = (index + 2) & last
      refs[key] = slots[index + 1] ?? 0
    }
  }

  /** Returns the references whose unsigned hashes are at least `from` and below `to`. */
  between(from: number, to: number): number[] {
    const refs: number[] = []
    for (let next = from; next < to;) {
      const { slots, depth } = this.#segmentOf(next | 0)
      for (let index = 0; index < slots.length; index += 2) {
        const ref = slots[index + 1] ?? 0
        const hash = (slots[index] ?? 0) >>> 0
        if (ref !== 0 && hash >= from && hash < to) refs.push(ref)
      }
      const span = HASHES / 2 ** depth
      next += span - (next % span)
    }
    return refs
  }

  insert(hash: number, ref: number): void {
    for (;;) {
      const home = this.#segmentOf(hash)
      // A segment is at most three quarters full.
      if ((home.count + 1) * 8 <= home.slots.length * 3) {
        put(home, hash, ref)
        return
      }
      this.#grow(home, hash)
    }
  }

  replace(hash: number, before: number, after: number): void {
    const { slots } = this.#segmentOf(hash)
    const last = slots.length - 2
    for (let index = (hash << 1) & last; slots[index + 1] !== 0; index = (index + 2) & last) {
      if (slots[index + 1] !== before) continue
      slots[index + 1] = after
      return
    }
  }

  /** Removes a reference, and moves later ones back so that a search still reaches them (Knuth, section 6.4, algorithm R). */
  remove(hash: number, ref: number): void {
    const home = this.#segmentOf(hash)
    const { slots } = home
    const last = slots.length - 2
    let gap = (hash << 1) & last
    for (; slots[gap + 1] !== ref; gap = (gap + 2) & last)
      assert(slots[gap + 1] !== 0, 'a removed record is not in the index')
    for (let index = (gap + 2) & last; slots[index + 1] !== 0; index = (index + 2) & last) {
      const other = slots[index] ?? 0
      if (((index - (other << 1)) & last) < ((index - gap) & last)) continue
      slots[gap] = other
      slots[gap + 1] = slots[index + 1] ?? 0
      gap = index
    }
    slots[gap + 1] = 0
    home.count -= 1
    if (slots.length / 2 > FIRST_SLOTS && home.count * 32 < slots.length) resize(home, slots.length / 8)
  }

  #segmentOf(hash: number): Segment {
    return this.#segments[this.#numberOf(hash)] ?? noSegment
  }

  #numberOf(hash: number): number {
    // Shift in two steps, because JavaScript treats a shift by 32 as a shift by 0.
    return (hash >>> 1) >>> (31 - this.#depth)
  }

  #grow(full: Segment, hash: number): void {
    if (full.slots.length / 2 < SEGMENT_SLOTS || full.depth === DEPTH_MAX) {
      // Each slot takes two array elements, so passing the array's length doubles the number of slots.
      return resize(full, full.slots.length)
    }
    if (full.depth === this.#depth) {
      this.#segments = this.#segments.flatMap((one) => [one, one])
      this.#depth += 1
    }
    const depth = full.depth + 1
    const [lower, upper] = [segment(SEGMENT_SLOTS, depth), segment(SEGMENT_SLOTS, depth)]
    const half = (of: number): Segment => (((of >>> (32 - depth)) & 1) === 0 ? lower : upper)
    move(full, half)
    const span = 1 << (this.#depth - depth)
    const first = this.#numberOf(hash) & ~(span * 2 - 1)
    for (let number = 0; number < span; number++) {
      this.#segments[first + number] = lower
      this.#segments[first + span + number] = upper
    }
  }
}

function segment(slots: number, depth: number): Segment {
  return { slots: new Int32Array(slots * 2), count: 0, depth }
}

/** A fallback that only satisfies the type checker: every index in the directory has a segment. */
const noSegment: Segment = segment(FIRST_SLOTS, 0)

function put(into: Segment, hash: number, ref: number): void {
  const { slots } = into
  const last = slots.length - 2
  let index = (hash << 1) & last
  while (slots[index + 1] !== 0) index = (index + 2) & last
  slots[index] = hash
  slots[index + 1] = ref
  into.count += 1
}

function resize(resized: Segment, slots: number): void {
  const other = segment(Math.max(FIRST_SLOTS, slots), resized.depth)
  move(resized, () => other)
  resized.slots = other.slots
}

function move({ slots }: Segment, to: (hash: number) => Segment): void {
  for (let index = 0; index < slots.length; index += 2) {
    const ref = slots[index + 1] ?? 0
    const hash = slots[index] ?? 0
    if (ref !== 0) put(to(hash), hash, ref)
  }
}
