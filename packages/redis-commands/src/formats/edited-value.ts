// The value of a row that a program has changed in places (docs/internals/collections.md, "Changes of long strings").
import { isUtf8 } from 'node:buffer'
import type { ChunkedBytes } from './chunked-bytes.ts'

/** MessagePack type codes. The two codes after each are the variants with 16-bit and 32-bit lengths. */
const [STR_8, BIN_8] = [0xd9, 0xc4]

/** This and `headerOf` agree with `storedValueOf` for strings of at least 32 bytes. */
export const headerLengthOf = (length: number): number => (length < 0x100 ? 2 : length < 0x1_00_00 ? 3 : 5)

export function headerOf(length: number, isText: boolean): Buffer {
  const header = Buffer.allocUnsafe(headerLengthOf(length))
  header[0] = (isText ? STR_8 : BIN_8) + ((header.length - 1) >> 1)
  header.writeUIntBE(length, 1, header.length - 1)
  return header
}

/**
 * Exists only within a draft, and never changes. Its bytes are joined on demand, so a program that changes a row many times copies the row
 * once. Code that only asks for the type of a key must not read `bytes`, because no work is charged for that copy.
 */
export class EditedValue {
  readonly type = 'bytes'
  /** The length of `bytes`. */
  readonly length: number
  /** A whole page of a large value, or a Redis string without its header. */
  readonly content: ChunkedBytes
  #bytes: Buffer | null = null

  constructor(kind: 'page' | 'string', content: ChunkedBytes) {
    this.content = content
    this.length = content.length + (kind === 'page' ? 0 : headerLengthOf(content.length))
  }

  get bytes(): Buffer {
    if (this.#bytes !== null) return this.#bytes
    const { content } = this
    const bytes = Buffer.allocUnsafe(this.length)
    const start = this.length - content.length
    content.copy(bytes, start, 0, content.length)
    if (start > 0) headerOf(content.length, isUtf8(bytes.subarray(start))).copy(bytes)
    return (this.#bytes = bytes)
  }
}
