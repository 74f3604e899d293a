// What a transaction has read for one key, and the value that its function may get of that.
import {
  decodeCollectionHeader,
  isPlaceholder,
  isTaggedValue,
  QuorateError,
  type Reply,
  type Result,
  type Value,
  valueReplyOf,
  withoutWindow,
} from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Codec } from '../values/codec.ts'
import { isLargeHead } from '../values/large-value.ts'
import { decodeUserValue, holdsCollection } from '../values/value.ts'

export interface StoredEntry {
  /** 0 if the shard has no entry. A placeholder and an entry in its stale window have a version, but no value. */
  readonly version: number
  /** Null if a read misses. */
  readonly value: Value | null
  /** In ms on the log clock, like `t`; 0 if the value never expires. */
  readonly expiresAt: number
  readonly t: number
  /** True if the value can expire while the entry and its version stay. */
  readonly hasWindow: boolean
  /** Set for a hash in which a field has a deadline. Its fields expire while its version stays. */
  readonly liveFields?: number
}

export function storedEntryOf(result: Result, t: number): StoredEntry {
  if (result.type !== 'entry') return { version: 0, value: null, expiresAt: 0, t, hasWindow: false }
  const { version, value } = result
  const shown = value.type === 'bytes' && isPlaceholder(value.bytes) ? null : withoutWindow(result, t)
  if (shown === null) return { version, value: null, expiresAt: 0, t, hasWindow: false }
  return { version, value: shown.value, expiresAt: shown.expiresAt, t, hasWindow: shown !== result }
}

/** Converts the reply of `entryReadCommand`. */
export function storedEntryIn(reply: Reply): StoredEntry {
  const { integers, value } = valueReplyOf(reply)
  const [version = 0, expiresAt = 0, t = 0, liveFields = 0] = integers
  const stored = storedEntryOf(
    value === null ? { type: 'absent' } : { type: 'entry', version, expiresAt, value },
    t,
  )
  return liveFields === 0 ? stored : { ...stored, liveFields }
}

/** Whether a function that has seen `before` would have seen the same in `after`. */
export const looksTheSame = (before: StoredEntry, after: StoredEntry): boolean =>
  before.value === null
    ? after.value === null
    : after.value !== null && before.version === after.version && before.liveFields === after.liveFields

/** @throws QuorateError `ARGUMENT_INVALID`, `VALUE_INVALID`, `VALUE_TOO_LARGE`, `WRONG_TYPE`; `not-done`. */
export function decodeStored(value: Value, codec: Codec): unknown {
  if (value.type === 'integer') return value.integer
  if (isLargeHead(value))
    throw new QuorateError('VALUE_TOO_LARGE', 'not-done', 'a transaction cannot read a value above 1 MiB', {
      hint: 'read it with get, or keep what must change together in a smaller entry',
    })
  // An invalidation does not change the entry's version, so the commit could not notice it.
  if (isTaggedValue(value.bytes))
    throw argumentInvalid('a transaction cannot read an entry with tags', 'store the entry without tags')
  const collection = decodeCollectionHeader(value.bytes)
  if (collection !== null) throw holdsCollection(collection.type)
  // A codec may return a view of its input, which the function may change before it reads the key again.
  return decodeUserValue({ type: 'bytes', bytes: new Uint8Array(value.bytes) }, codec)
}
