// Reads LevelDB's variable-length integers from bytes that may be damaged.

/** The location of a block in a LevelDB table file. */
export interface BlockHandle {
  readonly offset: number
  readonly size: number
}

/** Reads varints. After an invalid varint, every further read returns NaN. */
export class VarintReader {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get ended(): boolean {
    return !(this.#at < this.#bytes.length)
  }

  skip(bytes: number): void {
    this.#at += bytes
  }

  /** Returns the next `length` bytes, or fewer at the end of the buffer. */
  take(length: number): Buffer {
    const taken = this.#bytes.subarray(this.#at, this.#at + length)
    this.#at += length
    return taken
  }

  number(): number {
    let value = 0
    for (let scale = 1; scale < 2 ** 53; scale *= 128) {
      const byte = this.#bytes[this.#at]
      if (byte === undefined) break
      this.#at += 1
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
    }
    this.#at = Number.NaN
    return Number.NaN
  }

  handle(): BlockHandle | null {
    const offset = this.number()
    const size = this.number()
    return Number.isSafeInteger(offset) && Number.isSafeInteger(size) ? { offset, size } : null
  }
}
