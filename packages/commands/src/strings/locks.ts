// Decides which strings are locks. A lock must never be evicted, but all locks share a small quota, which the keys of a rate limiter
// would fill (docs/guide/from-redis.md, "Locks").

/** Longer values are assumed to be cached data rather than locks. For example, Django's `cache.add` also uses SET with NX. */
const LOCK_BYTES_MAX = 128
/** Bounds the work of each SET in a script with very many arguments. */
const OWNER_ARGUMENTS_MAX = 32
/** Numbers and punctuation, such as `9.5` or `9:1700`, which may have field names as in `{"tokens":9}`. */
const NUMBERS = /^(?:\d(?:e[+-])?|"\w+":|[-.,:;| [\]{}])+$/

/** Returns true if the value of a conditional SET is short enough to be treated as a lock. */
export const isLockSized = (text: Buffer): boolean => text.length <= LOCK_BYTES_MAX

/**
 * Returns true if an unconditional SET with a time to live looks like a lock. A script may have tested the condition itself, as Redlock
 * does. A lock holds its owner's name, which comes from the caller, whereas a rate limiter stores 0, 1 or computed numbers.
 */
export function isScriptLock(text: Buffer, scriptArgs: readonly Buffer[] | null): boolean {
  if (scriptArgs === null || !isLockSized(text)) return false
  const value = text.toString('latin1')
  if (value === '0' || value === '1') return false
  return (
    !NUMBERS.test(value) || scriptArgs.slice(0, OWNER_ARGUMENTS_MAX).some((argument) => argument.equals(text))
  )
}
