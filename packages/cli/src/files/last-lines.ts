// Finds the last line of each key in a file without keeping all keys, so that an import writes each key once (decision 43).
import { HintedError } from '../exit-code.ts'

/** 128 MiB: the filter of a file from 512 MiB on. With 100 million keys, it takes some 300,000 of them for repeated. */
const FILTER_BITS_MAX = 2 ** 30
const FILTER_BITS_MIN = 2 ** 16
const HASHES = 4
/** 256 MiB: the keys that seem repeated, each with what a `Map` needs for it. That is two million keys of 30 bytes. */
const REPEATED_BYTES_MAX = 268_435_456
const MAP_ENTRY_BYTES = 100

export class LastLineIndex {
  /** A Bloom filter of all keys so far. It never misses a key, and a key that it claims wrongly only takes a place in `#last`. */
  readonly #filter: Uint8Array
  /** Holds every key that came more than once, with its last line so far. */
  readonly #last = new Map<string, number>()
  #bytesLeft: number

  constructor(fileBytes: number, repeatedBytesMax: number = REPEATED_BYTES_MAX) {
    const bits = Math.min(FILTER_BITS_MAX, Math.max(FILTER_BITS_MIN, 2 * fileBytes))
    this.#filter = new Uint8Array(Math.ceil(bits / 8))
    this.#bytesLeft = repeatedBytesMax
  }

  /** Takes the lines in their order. @throws HintedError if too many keys are repeated. */
  add(key: Uint8Array, line: number): void {
    if (!this.#mark(key)) return
    const name = nameOf(key)
    if (!this.#last.has(name)) this.#bytesLeft -= key.length + MAP_ENTRY_BYTES
    if (this.#bytesLeft < 0)
      throw new HintedError(
        `over ${this.#last.size} keys appear in the file more than once, which is too many to deduplicate`,
        'import it in parts: choose them with --prefix, or split the file and add --replace',
      )
    this.#last.set(name, line)
  }

  /** Call it once all lines are added. */
  isLast(key: Uint8Array, line: number): boolean {
    return (this.#last.get(nameOf(key)) ?? line) === line
  }

  /** Sets the key's bits, and returns true if all were set before. */
  #mark(key: Uint8Array): boolean {
    let [hash, step] = [0x81_1c_9d_c5, key.length]
    for (const byte of key) {
      hash = Math.imul(hash ^ byte, 0x01_00_01_93)
      step = Math.imul(step ^ (step >>> 15) ^ byte, 0x5b_d1_e9_95)
    }
    let wasSet = true
    for (let count = 0; count < HASHES; count += 1) {
      hash = (hash + step) | 0
      const bit = (Math.imul(hash ^ (hash >>> 16), 0x85_eb_ca_6b) >>> 0) % (this.#filter.length * 8)
      const byte = this.#filter[bit >>> 3] ?? 0
      wasSet &&= (byte & (1 << (bit & 7))) !== 0
      this.#filter[bit >>> 3] = byte | (1 << (bit & 7))
    }
    return wasSet
  }
}

const nameOf = (key: Uint8Array): string =>
  Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
