// Reads a value from standard input, as `quorate set KEY -` takes it: text in any form of Unicode, or bytes.
import { isUtf8 } from 'node:buffer'
import { limits } from '@quorate/protocol'
import type { CliContext } from './context.ts'
import { UsageError } from './exit-code.ts'

/** The longest value has twice as many bytes in UTF-16, and a byte-order mark and a line end beside it. */
const INPUT_BYTES_MAX = 2 * limits.valueBytes + 8

/**
 * Resolves with the text without its last line end, as `get` prints one behind it, or with the bytes if they are no text.
 * @throws UsageError if there is nothing, or more than any value may have.
 */
export async function readInputValue({ input }: Pick<CliContext, 'input'>): Promise<string | Uint8Array> {
  const bytes = await input(INPUT_BYTES_MAX)
  // A pipe whose first command failed is empty. That must not replace what is there.
  if (bytes.length === 0)
    throw new UsageError(
      'standard input is empty: nothing was done',
      `quorate set KEY '' stores an empty string`,
    )
  if (bytes.length > INPUT_BYTES_MAX)
    throw new UsageError(`standard input exceeds the maximum value size of ${limits.valueBytes} bytes`)
  return textOf(bytes)?.replace(/\r?\n$/, '') ?? bytes
}

/** Returns null for bytes that are no text. A NUL is in no text file, but in many others whose bytes happen to be valid. */
function textOf(bytes: Uint8Array): string | null {
  const [first, second] = bytes
  const isMarked = (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff)
  if (isMarked && bytes.length % 2 === 0) return decoded(bytes, first === 0xff ? 'utf-16le' : 'utf-16be')
  return isUtf8(bytes) && !bytes.includes(0) ? decoded(bytes, 'utf-8') : null
}

/** Drops the byte-order mark. */
function decoded(bytes: Uint8Array, encoding: string): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return null
  }
}
