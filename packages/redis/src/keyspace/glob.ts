// The patterns of KEYS and SCAN.
import { CommandError } from '@quorate/commands'
import { Glob } from '@quorate/protocol'

/** The maximum pattern length. It allows a character class such as `[a-z]` for each byte of the longest key (1 KiB). */
const PATTERN_BYTES_MAX = 16_384

/** Compiles the pattern into a predicate on the bytes of a key. */
export function matcherOf(pattern: Buffer): (key: Buffer) => boolean {
  if (pattern.length > PATTERN_BYTES_MAX)
    throw new CommandError(`ERR a pattern must not exceed ${PATTERN_BYTES_MAX} bytes`)
  const glob = new Glob(pattern)
  return (key) => glob.matches(key)
}
