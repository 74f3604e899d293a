// The patterns of KEYS and SCAN.
import { CommandError } from '@quorate/redis-commands'
import { Glob } from '@quorate/protocol'

const PATTERN_BYTES_MAX = 16_384
/** The part of a pattern after its first star can be tried at each byte of a key, and one match cannot yield. Short keys stay below this. */
const STEPS_MAX = 16_777_216

/** Compiles the pattern into a predicate on the bytes of a key. */
export function matcherOf(pattern: Buffer): (key: Buffer) => boolean {
  if (pattern.length > PATTERN_BYTES_MAX)
    throw new CommandError(`ERR a pattern must not exceed ${PATTERN_BYTES_MAX} bytes`)
  const glob = new Glob(pattern)
  return (key) => {
    const isMatch = glob.matchesWithin(key, STEPS_MAX)
    if (isMatch !== null) return isMatch
    throw new CommandError(`ERR matching the pattern against one key must not take over ${STEPS_MAX} steps`)
  }
}
