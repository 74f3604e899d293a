// What a transaction has read for one key, and the value that its function may get of that.
import {
  decodeCollectionHeader,
  isPlaceholder,
  isTaggedValue,
  QuorateError,
  type Value,
  withoutWindow,
} from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { AppliedAnswer } from '../calls/outcome.ts'
import type { Codec } from '../values/codec.ts'
import { isLargeHead } from '../values/large-value.ts'
import { decodeUserValue } from '../values/value.ts'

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
}

export function storedEntryOf({ result, position: { t } }: AppliedAnswer): StoredEntry {
  if (result.type !== 'entry') return { version: 0, value: null, expiresAt: 0, t, hasWindow: false }
  const { version, value } = result
  const shown = value.type === 'bytes' && isPlaceholder(value.bytes) ? null : withoutWindow(result, t)
  if (shown === null) return { version, value: null, expiresAt: 0, t, hasWindow: false }
  return { version, value: shown.value, expiresAt: shown.expiresAt, t, hasWindow: shown !== result }
}

/** Whether a function that has seen `before` would have seen the same in `after`. */
export const looksTheSame = (before: StoredEntry, after: StoredEntry): boolean =>
  before.value === null ? after.value === null : after.value !== null && before.version === after.version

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
  if (collection !== null)
    throw new QuorateError('WRONG_TYPE', 'not-done', `a transaction cannot read a Redis ${collection.type}`, {
      hint: "use a Redis client's MULTI or a script",
    })
  // A codec may return a view of its input, which the function may change before it reads the key again.
  return decodeUserValue({ type: 'bytes', bytes: new Uint8Array(value.bytes) }, codec)
}
