// The stored form of an entry that outlives its time to live, for `staleIfError` and `staleWhileRevalidate` (docs/internals/loads.md, "Stale
// windows").
//
// It is the header of a tagged value, with an origin that no scope has and with one more tag. A reader that does not know windows therefore
// misses, and a node that does not know them keeps the window in its answer to a header read.
import { hasAt } from '../bytes/starts-with.ts'
import { decodeTaggedValue, encodeTaggedValue, isTaggedValue, type TaggedValue } from './tags.ts'
import type { Value } from './value.ts'

const WINDOW_ORIGIN = '0000000000000000'
/** The first tag: the origin of the entry's tags, which is empty without tags, then `freshUntil` and `windowMs`. */
const WINDOW_TAG = /^([\da-f]{16})?:(\d{1,16}):(\d{1,16})$/

export interface StaleWindow {
  /** The end of the time to live on the log clock, as the writer has estimated it. Invariant: a positive integer. */
  readonly freshUntil: number
  /** For how long the entry stays after its time to live, in whole ms. */
  readonly windowMs: number
}

export interface WindowedValue extends StaleWindow {
  /** Null for an entry without tags. */
  readonly tagged: TaggedValue | null
  /** The value as it would be stored without a window and without tags. */
  readonly value: Value
}

/** A value with its deadline on the log clock, which is 0 if it has none. */
interface ExpiringValue {
  readonly value: Value
  readonly expiresAt: number
}

export function encodeWindowedValue({ freshUntil, windowMs, tagged, value }: WindowedValue): Uint8Array {
  const tags = [`${tagged?.origin ?? ''}:${freshUntil}:${windowMs}`, ...(tagged?.tags ?? [])]
  return encodeTaggedValue({ origin: WINDOW_ORIGIN, moment: tagged?.moment ?? 0, tags, value })
}

/** The header up to its first tag, which has 32 bytes. It is the same for all windows without tags. */
const UNTAGGED_START = encodeWindowedValue({
  freshUntil: 1,
  windowMs: 0,
  tagged: null,
  value: { type: 'integer', integer: 0 },
}).slice(0, 32)

/** Whether the value has a window but no tags. */
export const isUntaggedWindow = (bytes: Uint8Array): boolean =>
  bytes.length > UNTAGGED_START.length && hasAt(bytes, 0, UNTAGGED_START)

/** Parses the window in a header. Returns null if it has none, or a malformed one. */
export function windowIn(header: TaggedValue | null): WindowedValue | null {
  if (header?.origin !== WINDOW_ORIGIN) return null
  const { moment, tags, value } = header
  const [, origin, freshUntil, windowMs] = WINDOW_TAG.exec(tags[0] ?? '') ?? []
  if (freshUntil === undefined) return null
  const tagged = origin === undefined ? null : { origin, moment, tags: tags.slice(1), value }
  return { freshUntil: Number(freshUntil), windowMs: Number(windowMs), tagged, value }
}

/** Returns null for a value without a window. */
export const windowOf = (stored: Value): WindowedValue | null =>
  stored.type === 'bytes' && isTaggedValue(stored.bytes) ? windowIn(decodeTaggedValue(stored.bytes)) : null

/**
 * Returns the end of the time to live of an entry that is removed at `expiresAt`. Each of the two bounds covers a flaw of the other: a node
 * that cannot see the window moves `expiresAt` at a `touch`, and a restore moves the entry to another log clock than that of `freshUntil`.
 */
export const endOfTtl = ({ freshUntil, windowMs }: StaleWindow, expiresAt: number): number =>
  expiresAt === 0 ? freshUntil : Math.min(freshUntil, expiresAt - windowMs)

/** Returns the value as it would be stored without its window. */
export const unwindowedValue = ({ tagged, value }: WindowedValue): Value =>
  tagged === null ? value : { type: 'bytes', bytes: encodeTaggedValue(tagged) }

/**
 * Returns the entry as it would be at the log time `t`, had it been written without a window: null after its time to live. An entry
 * without a window is returned itself.
 */
export function withoutWindow<Entry extends ExpiringValue>(entry: Entry, t: number): Entry | null {
  const window = windowOf(entry.value)
  if (window === null) return entry
  const expiresAt = endOfTtl(window, entry.expiresAt)
  return expiresAt <= t ? null : { ...entry, value: unwindowedValue(window), expiresAt }
}

/** Whether the entry has a window, and its time to live has ended by the log time `t`. */
export function isPastTtl(value: Value, expiresAt: number, t: number): boolean {
  const window = windowOf(value)
  return window !== null && endOfTtl(window, expiresAt) <= t
}
