// Converts a shard's response into the result that the user receives.
import {
  decodeCollectionHeader,
  decodeLargeValueHead,
  hasLockForm,
  isPlaceholder,
  isTaggedValue,
  QuorateError,
  type Value,
  windowOf,
} from '@quorate/protocol'
import { argumentInvalid } from './api/argument-invalid.ts'
import { type ConditionalResult, type Entry, expiryOf, type Written } from './api/results.ts'
import { type Age, type AppliedAnswer, rawValue } from './calls/outcome.ts'
import type { KeyState } from './compound/key-handle.ts'
import type { CachedValue, DecodePolicy } from './values/cached-value.ts'
import { withKey } from './api/unreadable.ts'
import { isLargeHead } from './values/large-value.ts'
import { withinWindow } from './values/stale-window.ts'
import { decodeUserValue, holdsCollection } from './values/value.ts'

export class AnswerDecoder {
  readonly #policy: DecodePolicy

  constructor(policy: DecodePolicy) {
    this.#policy = policy
  }

  // These decoders are created once and reused, so that an operation allocates only its call object and its promise.

  readonly value = ({ result }: AppliedAnswer, _age: Age, cached?: CachedValue): unknown =>
    result.type === 'entry' ? this.#decoded(result.value, cached) : undefined

  readonly exists = (answer: AppliedAnswer): boolean => rawValue(answer) !== null

  readonly entry = (
    { result, position }: AppliedAnswer,
    age: Age,
    cached?: CachedValue,
  ): Entry | undefined => {
    if (result.type !== 'entry') return undefined
    const { version, expiresAt } = result
    const value = this.#decoded(result.value, cached)
    if (value === undefined) return undefined
    const entry = { value, version, ...expiryOf(expiresAt, position.t) }
    return typeof age === 'number' ? { ...entry, age } : entry
  }

  readonly seen = ({ result, position: { t } }: AppliedAnswer, _age: Age, cached?: CachedValue): KeyState => {
    if (result.type !== 'entry') return { version: 0, value: undefined, stored: null, expiresAt: 0, t }
    const { version, expiresAt, value } = result
    return { version, value: this.#decoded(value, cached), stored: value, expiresAt, t }
  }

  /** Like `seen`, for `getOrSet`, whose caller would take the record of a lock for its loader's value. */
  readonly seenForLoad = (answer: AppliedAnswer, age: Age, cached?: CachedValue): KeyState => {
    refuseLockOrCollection(answer)
    return this.seen(answer, age, cached)
  }

  /** Like `seen`, for `update`. Its result would have no moment, and so would escape later invalidations. */
  readonly seenUntagged = (answer: AppliedAnswer, age: Age): KeyState => {
    const { result, position } = answer
    if (result.type !== 'entry' || result.value.type !== 'bytes' || !isTaggedValue(result.value.bytes))
      return this.seen(answer, age)
    const window = windowOf(result.value)
    const within = window && withinWindow(answer, window, 0, position.t)
    if (window === null || (within !== null && window.tagged !== null))
      throw argumentInvalid(
        'update cannot change an entry with tags',
        'use getEntry, and then set with ifVersion, tags and since',
      )
    return { ...(within === null ? seenWithoutValue(answer) : this.seen(within, age)), hasWindow: true }
  }

  readonly conditional = (answer: AppliedAnswer): ConditionalResult => {
    const { result } = answer
    if (result.type === 'lost') {
      const { version, value, valueOmitted } = result
      if (isLargeHead(value)) return { applied: false, version, value: undefined, valueOmitted: true }
      const seen = value === null ? undefined : this.#decodedOrSummary(value)
      return { applied: false, version, value: seen, ...(valueOmitted ? { valueOmitted } : {}) }
    }
    if (result.type === 'deleted' && !result.existed) return { applied: false, version: 0, value: undefined }
    return written(answer)
  }

  /** Decodes a value. A decoding error includes the key, because the caller of a scan would not otherwise know which entry failed. */
  valueOf(key: Uint8Array, value: Value): unknown {
    // Only a watch gets here with a head. The value of that change may be gone, so it cannot be fetched.
    const head = value.type === 'bytes' ? decodeLargeValueHead(value.bytes) : null
    if (head !== null) return { quorateLargeValue: head.length }
    try {
      return this.#decodedOrSummary(value)
    } catch (error) {
      throw withKey(error, key)
    }
  }

  /**
   * Decodes a value. For a Redis collection it returns a summary instead of throwing, because the caller did not ask for this particular
   * value and must be able to continue.
   */
  #decodedOrSummary(value: Value): unknown {
    try {
      return this.#decoded(value)
    } catch (error) {
      const collection = value.type === 'bytes' ? decodeCollectionHeader(value.bytes) : null
      if (collection === null) throw error
      return { quorateCollection: collection.type, length: collection.length }
    }
  }

  /** Returns the decoded value; undefined for the placeholder of a value that is still being loaded. */
  #decoded(value: Value, cached?: CachedValue): unknown {
    if (cached !== undefined) return cached.valueFor(this.#policy, value)
    if (value.type === 'bytes' && isPlaceholder(value.bytes)) return undefined
    return decodeUserValue(value, this.#policy.codec)
  }
}

/** Returns the state of a key whose entry the reader must not use. */
export function seenWithoutValue({ result, position: { t } }: AppliedAnswer): KeyState {
  const { version, value: stored, expiresAt } = result as Extract<typeof result, { type: 'entry' }>
  return { version, value: undefined, stored, expiresAt, t }
}

export const written = (answer: AppliedAnswer): Written => ({ applied: true, version: versionOf(answer) })
/** Maps a conditional write whose caller does not need the current value, which may be tagged. */
export const withoutValue = (answer: AppliedAnswer): ConditionalResult =>
  answer.result.type === 'lost'
    ? { applied: false, version: answer.result.version, value: undefined }
    : written(answer)
/** A placeholder is a miss for reads, so `del`, `touch` and `persist` must not report an entry either. */
export const existed = ({ result }: AppliedAnswer): boolean =>
  result.type === 'deleted' && result.existed && result.isPlaceholder !== true
export const touched = ({ result }: AppliedAnswer): boolean =>
  result.type === 'touched' && result.version > 0 && result.isPlaceholder !== true

/**
 * Returns the version that a write created. A delete result has no version, so it is taken from the response's `position`, which holds it
 * for every write.
 */
function versionOf({ result, position }: AppliedAnswer): number {
  return result.type === 'written' || result.type === 'touched' ? result.version : position.version
}

export const isLockOrCollection = (value: Value): boolean =>
  value.type === 'bytes' && (hasLockForm(value.bytes) || decodeCollectionHeader(value.bytes) !== null)

/** @throws QuorateError `WRONG_TYPE`, `not-done`, if the answer has the record of a lock or the head of a collection. */
export function refuseLockOrCollection({ result }: AppliedAnswer): void {
  if (result.type !== 'entry' || result.value.type !== 'bytes') return
  if (hasLockForm(result.value.bytes))
    throw new QuorateError('WRONG_TYPE', 'not-done', 'the key holds a lock', {
      hint: 'give the lock another name than the entry, for example with the prefix lock:',
    })
  // A call with tags would take a collection for a miss, and overwrite it.
  const collection = decodeCollectionHeader(result.value.bytes)
  if (collection !== null) throw holdsCollection(collection.type)
}
