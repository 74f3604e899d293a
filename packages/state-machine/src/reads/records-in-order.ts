// Lists records of an entry table in key order. A pinned database can have a hundred thousand records in one slot, of which a page takes
// only the first few, so they are compared in place and sorted only as far as they are read.
import type { RecordArena } from '../entries/record-arena.ts'

export interface KeyBounds {
  readonly prefix: Uint8Array
  /** Exclusive. */
  readonly after: Uint8Array
  /** Inclusive; null if the range has no end. */
  readonly last: Uint8Array | null
}

/** Up to this many records are sorted at once. */
const SORTED_MAX = 256
/** The records are split at about the first eighth of a sample of this size. */
const SAMPLES = 32

/** Yields the records whose keys are in the range. Their keys must be distinct, and the arena must not change meanwhile. */
export function* recordsInOrder(
  records: RecordArena,
  refs: readonly number[],
  { prefix, after, last }: KeyBounds,
): Generator<number> {
  const compare = (left: number, right: number): number =>
    compareKey(records, left, records.chunk(right).bytes, records.keyAt(right), records.keyLength(right))
  const isInRange = (ref: number): boolean =>
    compareKey(records, ref, prefix, 0, prefix.length, prefix.length) === 0 &&
    compareKey(records, ref, after, 0, after.length) > 0 &&
    (last === null || compareKey(records, ref, last, 0, last.length) <= 0)
  // Invariant: all keys of a group sort before those of the groups below it in this stack.
  const groups = [refs.filter(isInRange)]
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    if (group.length <= SORTED_MAX) yield* group.toSorted(compare)
    else groups.push(...partition(group, compare))
  }
}

/** Splits the records into two groups, neither of which is empty. */
function partition(
  refs: readonly number[],
  compare: (left: number, right: number) => number,
): [larger: number[], smaller: number[]] {
  const sample = Array.from(
    { length: SAMPLES },
    (_, at) => refs[Math.floor((at * refs.length) / SAMPLES)] ?? 0,
  )
  const pivot = sample.toSorted(compare)[SAMPLES / 8] ?? 0
  const larger: number[] = []
  const smaller: number[] = []
  for (const ref of refs) {
    if (compare(ref, pivot) < 0) smaller.push(ref)
    else larger.push(ref)
  }
  return [larger, smaller]
}

/** Compares the first `keyBytesMax` bytes of a record's key with `other[at..at + length)`. */
function compareKey(
  records: RecordArena,
  ref: number,
  other: Uint8Array,
  at: number,
  length: number,
  keyBytesMax = Infinity,
): number {
  const { bytes } = records.chunk(ref)
  const keyAt = records.keyAt(ref)
  const keyLength = Math.min(records.keyLength(ref), keyBytesMax)
  for (let index = 0; index < keyLength && index < length; index += 1) {
    const difference = (bytes[keyAt + index] ?? 0) - (other[at + index] ?? 0)
    if (difference !== 0) return difference
  }
  return keyLength - length
}
