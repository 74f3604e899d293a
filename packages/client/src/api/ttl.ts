// Validates the time to live of an entry.
import { limits } from '@quorate/protocol'
import { type Duration, checkedDuration } from './duration.ts'

/**
 * Returns the time to live that a write carries; 0 if none.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function ttlOf(options: { readonly ttl?: Duration | undefined }): number {
  return options.ttl === undefined ? 0 : checkedTtl(options.ttl)
}

/** Returns the time to live in whole ms. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedTtl(ttl: Duration): number {
  return checkedDuration(ttl, 'ttl', 1, limits.ttlMs)
}
