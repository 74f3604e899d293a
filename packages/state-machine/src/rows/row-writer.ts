// Writes a row of known size: little endian, integers of more than 32 bits as float64.
import { failInvariant } from '../assert.ts'

export interface RowWriter {
  u8(value: number): void
  u32(value: number): void
  /** Writes a safe integer. */
  number(value: number): void
  bytes(value: Uint8Array): void
  /** Returns the row; asserts that it has exactly the announced size. */
  finish(): Uint8Array
}

export function rowWriter(size: number): RowWriter {
  return new SizedRowWriter(size)
}

/** Numbers are encoded here, because a `DataView` of a small row would move the row off V8's heap, which takes about 1 us. */
const encoded = new DataView(new ArrayBuffer(8))

class SizedRowWriter implements RowWriter {
  readonly #row: Uint8Array
  #offset = 0

  constructor(size: number) {
    this.#row = new Uint8Array(size)
  }

  u8(value: number): void {
    this.#row[this.#offset] = value
    this.#offset += 1
  }

  u32(value: number): void {
    for (let shift = 0; shift < 32; shift += 8) this.u8(value >> shift)
  }

  number(value: number): void {
    if (!Number.isSafeInteger(value)) failInvariant(`row: ${value} is not a safe integer`)
    encoded.setFloat64(0, value, true)
    this.u32(encoded.getInt32(0, true))
    this.u32(encoded.getInt32(4, true))
  }

  bytes(value: Uint8Array): void {
    this.#row.set(value, this.#offset)
    this.#offset += value.length
  }

  finish(): Uint8Array {
    const row = this.#row
    if (this.#offset !== row.length) failInvariant(`row: wrote ${this.#offset} bytes, expected ${row.length}`)
    return row
  }
}
