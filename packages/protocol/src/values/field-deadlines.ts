// The part of a hash's head that summarizes the deadlines of its fields (docs/internals/collections.md, "Expiry of fields"). Apply,
// eviction and backups read and change it without knowing the hash's trees.
import { hashTrailerAt } from './collection.ts'

/** Times on the log clock. `Infinity` means never. */
export interface FieldDeadlineSummary {
  /** The deadline that `EXPIRE` has given the key. The entry expires at the earlier of this and `last`. */
  readonly own: number
  /** The earliest deadline of a stored field. It may have passed. */
  readonly first: number
  /** When the last field expires. */
  readonly last: number
  /** What must be added to a time in the hash's pages. A restore corrects all deadlines through it, without rewriting a page. */
  readonly offset: number
}

/** `own f64 | first f64 | last f64 | offset f64`. */
const SUMMARY_BYTES = 32

export function encodeDeadlineSummary({ own, first, last, offset }: FieldDeadlineSummary): Buffer {
  const bytes = Buffer.allocUnsafe(SUMMARY_BYTES)
  let at = 0
  for (const time of [own, first, last, offset]) at = bytes.writeDoubleLE(time, at)
  return bytes
}

const isTime = (time: number): boolean => time === Infinity || (Number.isSafeInteger(time) && time > 0)

/** Returns null if the bytes are malformed, as they may be in a head that a client has made up. */
export function decodeDeadlineSummary(bytes: Uint8Array): FieldDeadlineSummary | null {
  if (bytes.length !== SUMMARY_BYTES) return null
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const timeAt = (index: number): number => view.getFloat64(8 * index, true)
  const [own, first, last, offset] = [timeAt(0), timeAt(1), timeAt(2), timeAt(3)]
  return [own, first, last].every(isTime) && Number.isSafeInteger(offset)
    ? { own, first, last, offset }
    : null
}

/** Returns null unless the value in `bytes[at..at + length)` is the head of a hash in which a field has a deadline. */
export function deadlineSummaryAt(
  bytes: Uint8Array,
  at = 0,
  length: number = bytes.length - at,
): FieldDeadlineSummary | null {
  const trailerAt = hashTrailerAt(bytes, at, length)
  // The first byte of the trailer is the length of the summary.
  if (trailerAt === 0 || trailerAt + 1 + SUMMARY_BYTES > at + length) return null
  return decodeDeadlineSummary(bytes.subarray(trailerAt + 1, trailerAt + 1 + SUMMARY_BYTES))
}

/** A restore writes a time to live, so an entry can outlast the deadlines in its head by the duration of that write. It is missing then. */
export const isPastSummary = (summary: FieldDeadlineSummary | null, clock: number): boolean =>
  summary !== null && Math.min(summary.own, summary.last) <= clock

/** An entry writes "never" as 0. */
const asDeadline = (time: number): number => (time === Infinity ? 0 : time)

/** Returns the deadline that was given to the key, or 0. `deadline` is that of its entry, whose value is in `bytes[at..at + length)`. */
export function ownDeadlineAt(deadline: number, bytes: Uint8Array, at?: number, length?: number): number {
  const summary = deadline === 0 ? null : deadlineSummaryAt(bytes, at, length)
  return summary === null ? deadline : asDeadline(summary.own)
}

/** `at` is the offset of the head in `bytes`. Returns a copy. */
function withSummary(bytes: Uint8Array, at: number, summary: FieldDeadlineSummary): Uint8Array {
  const copy = Buffer.from(bytes)
  copy.set(encodeDeadlineSummary(summary), hashTrailerAt(bytes, at, bytes.length - at) + 1)
  return copy
}

/** Returns the value and the deadline of the entry of a key that gets this deadline, or null unless a field has a deadline. */
export function withOwnDeadline(
  deadline: number,
  bytes: Uint8Array,
  at = 0,
): { bytes: Uint8Array; deadline: number } | null {
  const summary = deadlineSummaryAt(bytes, at)
  if (summary === null) return null
  const own = deadline || Infinity
  return {
    bytes: own === summary.own ? bytes : withSummary(bytes, at, { ...summary, own }),
    deadline: asDeadline(Math.min(own, summary.last)),
  }
}

/** Moves all deadlines in a head by this many ms. Returns any other value as it is. */
export function withShiftedDeadlines(ms: number, bytes: Uint8Array, at = 0): Uint8Array {
  const summary = ms === 0 ? null : deadlineSummaryAt(bytes, at)
  if (summary === null) return bytes
  const { own, first, last, offset } = summary
  return withSummary(bytes, at, { own: own + ms, first: first + ms, last: last + ms, offset: offset + ms })
}
