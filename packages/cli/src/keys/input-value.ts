// Reads the value for `quorate set KEY -` from standard input, either as Unicode text or as bytes.
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { STORED_VALUE_BYTES_MAX } from '@quorate/protocol'
import type { CliContext } from '../context.ts'
import { UsageError } from '../exit-code.ts'

/** Allows for the largest value in UTF-16, which doubles its size, plus a byte-order mark and a line ending. */
const INPUT_BYTES_MAX = 2 * STORED_VALUE_BYTES_MAX + 8

/**
 * Resolves with the text, or with the raw bytes if the input is binary. One trailing newline is stripped, because `get` appends one.
 * @throws UsageError if the input is empty or exceeds the maximum value size.
 */
export async function readInputValue({ input }: Pick<CliContext, 'input'>): Promise<string | Uint8Array> {
  const bytes = await input(INPUT_BYTES_MAX)
  // A pipe is empty if the upstream command failed, and that must not overwrite the existing value.
  if (bytes.length === 0)
    throw new UsageError(
      'standard input is empty: nothing was done',
      `to store an empty string: quorate set KEY ''`,
    )
  if (bytes.length > INPUT_BYTES_MAX)
    throw new UsageError(`standard input exceeds the maximum value size of ${STORED_VALUE_BYTES_MAX} bytes`)
  return textOf(bytes)?.replace(/\r?\n$/, '') ?? bytes
}

/** Returns null for binary data. A NUL marks the data as binary even if it happens to decode, because text files never contain one. */
function textOf(bytes: Uint8Array): string | null {
  try {
    const text = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: true }).decode(bytes)
    return text.includes('\0') ? null : text
  } catch {
    return null
  }
}
