// Validates the time to live of an entry.
import { limits } from '@quorate/protocol'
import { type Duration, checkedDuration } from './duration.ts'
import { warnOfForeignOptions } from './foreign-options.ts'

/**
 * Returns the time to live that a write carries; 0 if none. Warns if the options use the names of another library.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function ttlOf(options: { readonly ttl?: Duration | undefined }): number {
  warnOfForeignOptions(options)
  return options.ttl === undefined ? 0 : checkedTtl(options.ttl)
}

/** Returns the time to live in whole ms. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedTtl(ttl: Duration): number {
  return checkedDuration(ttl, 'ttl', 1, limits.ttlMs)
}
