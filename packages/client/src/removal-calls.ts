// Hands the failures of `del` and `delMany` to the client's retries, unless the cache or keyspace has `retryInvalidations: false`.
import { QuorateError, type RemovalTarget } from '@quorate/protocol'
import { conditionOf } from './api/condition.ts'
import type { Duration } from './api/duration.ts'
import type { DelOptions, Key } from './api/options.ts'
import type { ConditionalResult } from './api/results.ts'
import { isUnavailable } from './api/unavailable.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { KeyCalls } from './key-calls.ts'
import { isBytes } from './values/realm.ts'

export class RemovalCalls {
  readonly #options: QuorateCacheOptions
  readonly #keys: KeyCalls

  constructor(options: QuorateCacheOptions, keys: KeyCalls) {
    this.#options = options
    this.#keys = keys
  }

  del(given: Key, options: DelOptions<Duration>): Promise<boolean | ConditionalResult> {
    const removed = this.#keys.del(given, options)
    if (this.#options.retryInvalidations === false) return removed
    // The caller may modify its array before the call fails.
    const key = isBytes(given) ? new Uint8Array(given) : given
    return removed.catch((error: unknown) => {
      // Invalid options have been refused with another code, so `conditionOf` does not throw.
      throw isUnavailable(error) && conditionOf(options).type === 'always' ? this.keep(key, error) : error
    })
  }

  /** Keeps the keys of a `delMany` that have failed, and replaces their errors. */
  readonly keepFailed = <K extends Key>(results: Map<K, boolean | QuorateError>): typeof results => {
    for (const [key, result] of results)
      if (result instanceof QuorateError) results.set(key, this.keep(key, result))
    return results
  }

  /** Returns the error for the caller. */
  keep<Thrown>(key: Key, error: Thrown, target: RemovalTarget = 'loaded'): Thrown | QuorateError {
    const { retryInvalidations, removals, operations } = this.#options
    return retryInvalidations === false ? error : removals.keep(operations, key, error, target)
  }
}
