// Decodes a row from the store. Every read is validated, and results are copies rather than views of the row.
import { BadStateError } from './bad-state-error.ts'

export interface RowReader {
  u8(): number
  u32(): number
  /** Reads a safe integer at or above `min`. */
  number(min?: number): number
  /** Copies the next `length` bytes. */
  bytes(length: number): Uint8Array
  readonly remaining: number
  /** Throws if bytes are left. */
  end(): void
}

export function rowReader(row: Uint8Array, name: string): RowReader {
  const view = new DataView(row.buffer, row.byteOffset, row.byteLength)
  let offset = 0
  const take = (length: number): number => {
    if (offset + length > row.length) throw new BadStateError(`${name}: truncated at ${row.length} bytes`)
    offset += length
    return offset - length
  }
  return {
    u8: () => view.getUint8(take(1)),
    u32: () => view.getUint32(take(4), true),
    number(min = 0) {
      const value = view.getFloat64(take(8), true)
      // Reject -0, which is never written, so that each number has exactly one encoding.
      if (!Number.isSafeInteger(value) || value < min || Object.is(value, -0))
        throw new BadStateError(`${name}: invalid number ${value}`)
      return value
    },
    // Copy explicitly: `Buffer`'s own `slice` would share memory and keep the store's whole block alive.
    bytes: (length) => {
      const from = take(length)
      return new Uint8Array(row.subarray(from, from + length))
    },
    get remaining() {
      return row.length - offset
    },
    end() {
      if (offset !== row.length) throw new BadStateError(`${name}: ${row.length - offset} trailing bytes`)
    },
  }
}
