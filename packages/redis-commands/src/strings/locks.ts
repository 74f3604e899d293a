// Decides which strings are locks. A lock must never be evicted, but all locks share a small quota, which the keys of a rate limiter
// would fill (docs/guide/from-redis.md, "Locks").
//
// Without lock prefixes, a script's SET with a time to live is no lock if it stores 0, 1 or `{}`. Nor is it a lock if it stores numbers
// such as `9.5`, `9:1700` or `{"tokens":9}`, unless all these numbers appear in the script's arguments. A lock that holds a computed
// number is therefore only kept (draft-effects.ts), and a limiter that stores only its arguments needs SET and then PEXPIRE. A key that the same script or MULTI
// then increments is no lock, and neither is a lock that a plain SET has overwritten. When the prefixes change, a stored key stays what it
// was until it is overwritten.
import { isHyperLogLog } from '../hyperloglog/header.ts'

/** Longer values are assumed to be cached data rather than locks. For example, Django's `cache.add` also uses SET with NX. */
const LOCK_BYTES_MAX = 128
/** Bounds the work of each SET in a script with very many arguments. */
const OWNER_ARGUMENTS_MAX = 32
const INITIAL_LIMITER_STATES = new Set(['0', '1', '{}'])
const FIELD_NAME = /"\w+":/g
/** Has no sign, because the hyphen in a name such as `17-4711` is punctuation. */
const NUMBER = /\d[\d.]*(?:e[+-]\d+)?/g
const PUNCTUATION = /^[",:;| [\]{}-]*$/

/** Returns true if the value of a conditional SET is short enough to be treated as a lock. A short HyperLogLog is not, because it grows. */
export const isLockSized = (text: Buffer): boolean => text.length <= LOCK_BYTES_MAX && !isHyperLogLog(text)

/**
 * Returns true if an unconditional SET with a time to live looks like a lock. A script may have tested the condition itself, as Redlock
 * does. A lock holds its owner's name, which comes from the caller, whereas a rate limiter stores 0, 1 or computed numbers.
 */
export function isScriptLock(text: Buffer, scriptArgs: readonly Buffer[] | null): boolean {
  if (scriptArgs === null || !isLockSized(text)) return false
  const value = text.toString('latin1')
  if (INITIAL_LIMITER_STATES.has(value)) return false
  const fields = value.replaceAll(FIELD_NAME, '')
  if (!PUNCTUATION.test(fields.replaceAll(NUMBER, ''))) return true
  const given = new Set(scriptArgs.slice(0, OWNER_ARGUMENTS_MAX).filter(isLockSized).join(' ').match(NUMBER))
  return (fields.match(NUMBER) ?? []).every((number) => given.has(number))
}
