// Builds the result of reading one key. A small value gets exactly one typed array, with no intermediate views, because a typed array costs
// more to create than all other objects of a read combined.
import {
  decodeValue,
  ON_HEAP_BYTES_MAX,
  ownedCopy,
  type Result,
  TAG_BYTES,
  type Value,
} from '@quorate/protocol'
import { entryValue, type MaybeEntry } from '../entries/entry.ts'
import type { RecordArena } from '../entries/record-arena.ts'
import type { RecordChunk } from '../entries/record-chunk.ts'

export type ReadResult = Extract<Result, { type: 'entry' | 'absent' }>

export const absent: ReadResult = { type: 'absent' }

/** Small values are allocated from slabs of this size, as in Node's buffer pool. A retained value keeps at most one slab alive. */
const SLAB_BYTES = 8_192
/** Up to this length a loop copies faster than `subarray` and `set`. */
const LOOPED_BYTES_MAX = 256

let slab = new ArrayBuffer(0)
let slabWords = new Int32Array(slab)
/** Invariant: the slab's words below this index belong to earlier results and are never overwritten. */
let usedWords = 0

export function resultOfEntry(entry: MaybeEntry): ReadResult {
  if (entry === null) return absent
  return { type: 'entry', version: entry.version, value: entryValue(entry), expiresAt: entry.deadline }
}

/** The value is a copy, because the next write may overwrite the record before the answer is sent. */
export function resultOfRecord(records: RecordArena, ref: number): ReadResult {
  if (records.isAbsent(ref)) return absent
  const value = copyValue(records.chunk(ref), records.valueAt(ref), records.valueLength(ref))
  return { type: 'entry', version: records.version(ref), value, expiresAt: records.deadline(ref) }
}

/** `at` and `length` include the tag. `at` is a multiple of 4. */
function copyValue({ bytes, words }: RecordChunk, at: number, length: number): Value {
  if (bytes[at] !== TAG_BYTES) return decodeValue(bytes.subarray(at, at + length))
  if (length > LOOPED_BYTES_MAX)
    return { type: 'bytes', bytes: ownedCopy(bytes.subarray(at + 1, at + length)) }
  if (length <= ON_HEAP_BYTES_MAX) {
    const copy = new Uint8Array(length - 1)
    for (let byte = 1; byte < length; byte += 1) copy[byte - 1] = bytes[at + byte] ?? 0
    return { type: 'bytes', bytes: copy }
  }
  const count = (length + 3) >> 2
  if (usedWords + count > slabWords.length) {
    slab = new ArrayBuffer(SLAB_BYTES)
    slabWords = new Int32Array(slab)
    usedWords = 0
  }
  const target = slabWords
  const from = at >> 2
  const to = usedWords
  usedWords += count
  for (let word = 0; word < count; word += 1) target[to + word] = words[from + word] ?? 0
  return { type: 'bytes', bytes: new Uint8Array(slab, 4 * to + 1, length - 1) }
}
