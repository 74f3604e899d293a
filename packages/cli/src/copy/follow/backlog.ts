// The keys that `--follow` has yet to come back to: those that failed, the large ones that wait, and the streams. This module does no I/O.
import { KeyMap } from '@quorate/protocol'
import type { KeyFailure } from '../passes.ts'
import { BoundedKeys } from './bounded-keys.ts'

/** A large key is copied once it has not changed for this long. The time doubles with each copy, so that no key is copied in a loop. */
export const LARGE_KEY_REST_MS = 5_000
/** Without this bound, a key that changes only now and then would in the end always be left for the last step. */
const REST_MS_MAX = 80_000
/** The interval at which the keys that failed are tried again. */
const RETRY_MS = 10_000

interface LargeKey {
  /** Null while the key does not wait. */
  changedAt: number | null
  restMs: number
}

export class KeyBacklog {
  /** The first failure of each key's latest attempt. */
  readonly failures: BoundedKeys<KeyFailure> = new BoundedKeys()
  /** Their groups change without a report. Some of these keys may be gone. */
  readonly streams: BoundedKeys<null> = new BoundedKeys()
  /** It needs no bound, because each key has over a page of members at the source. */
  readonly #largeKeys = new KeyMap<string, LargeKey>()
  #retriedAt: number

  constructor(now: number) {
    this.#retriedAt = now
  }

  get waitingKeys(): number {
    return this.#largeKeys
      .values()
      .filter(({ changedAt }) => changedAt !== null)
      .toArray().length
  }

  /** Returns the failures that no later write explains. A key that is written during its copy differs for a moment. */
  lastingFailures(): KeyFailure[] {
    return this.failures.entries
      .values()
      .filter(({ kind }) => kind === 'failed' || kind === 'unsupported')
      .toArray()
  }

  /** Lets a large key wait. */
  postpone(key: string, now: number): void {
    this.#largeKeys.getOrInsert(key, { changedAt: null, restMs: LARGE_KEY_REST_MS }).changedAt = now
  }

  /** Takes the keys that have rested, or all that wait if `now` is Infinity. A round can outlast a rest, so `reported` keys stay. */
  takeRested(now: number, reported?: ReadonlyMap<string, unknown>): string[] {
    const keys: string[] = []
    for (const [key, large] of this.#largeKeys) {
      if (large.changedAt === null || now - large.changedAt < large.restMs || reported?.has(key) === true)
        continue
      large.changedAt = null
      large.restMs = Math.min(REST_MS_MAX, 2 * large.restMs)
      keys.push(key)
    }
    return keys
  }

  /** Call it for a key that the source lacks. */
  forget(key: string): void {
    this.#largeKeys.delete(key)
    this.streams.delete(key)
  }

  /**
   * Returns the keys whose failures may have passed, if they are due. If `now` is Infinity, it returns all that failed. A large key that
   * waits is left to `takeRested`, because each retry would begin its rest anew.
   */
  retries(now: number): string[] {
    if (now - this.#retriedAt < RETRY_MS) return []
    if (now < Infinity) this.#retriedAt = now
    const failures = this.failures.entries.values()
    return failures
      .filter(({ kind }) => now === Infinity || kind !== 'unsupported')
      .map(({ key }) => key)
      .filter((key) => (this.#largeKeys.get(key)?.changedAt ?? null) === null)
      .toArray()
  }
}
