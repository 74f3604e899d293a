// The patterns of KEYS and SCAN.
import { Glob } from '@quorate/protocol'
import { CommandError } from '../commands/arguments.ts'

/** No key is longer than 1 KiB, and each of its bytes may have a set in brackets. */
const PATTERN_BYTES_MAX = 16_384

/** Returns a test for keys, as bytes. */
export function matcherOf(pattern: Buffer): (key: Buffer) => boolean {
  if (pattern.length > PATTERN_BYTES_MAX)
    throw new CommandError(`ERR a pattern must not exceed ${PATTERN_BYTES_MAX} bytes`)
  const glob = new Glob(pattern)
  return (key) => glob.matches(key)
}
