// Finds the last line for each key in a file without holding all keys in memory, so that an import writes each key only once. Its writes
// may then be in flight in any order.
import { mapKeyOf } from '@quorate/protocol'
import { HintedError } from '../exit-code.ts'

/**
 * The maximum Bloom filter size, 128 MiB, used for files of 512 MiB or more. With 100 million keys, it gives about 300,000 false positives.
 */
const FILTER_BITS_MAX = 2 ** 30
const FILTER_BITS_MIN = 2 ** 16
const HASHES = 4
/** The memory budget for possibly repeated keys, including `Map` overhead. 256 MiB holds two million 30-byte keys. */
const REPEATED_BYTES_MAX = 268_435_456
const MAP_ENTRY_BYTES = 100

export class LastLineIndex {
  /** A Bloom filter of all keys seen so far. It has no false negatives, and a false positive only costs an entry in `#last`. */
  readonly #filter: Uint8Array
  /** Maps every repeated key to the last line on which it has been seen. */
  readonly #last = new Map<string, number>()
  #bytesLeft: number

  constructor(fileBytes: number, repeatedBytesMax: number = REPEATED_BYTES_MAX) {
    const bits = Math.min(FILTER_BITS_MAX, Math.max(FILTER_BITS_MIN, 2 * fileBytes))
    this.#filter = new Uint8Array(Math.ceil(bits / 8))
    this.#bytesLeft = repeatedBytesMax
  }

  /**
   * Lines must be added in file order. Returns false if the key may have been added before.
   * @throws HintedError if too many keys are repeated.
   */
  add(key: Uint8Array, line: number): boolean {
    if (!this.#mark(key)) return true
    const name = mapKeyOf(key)
    if (!this.#last.has(name)) this.#bytesLeft -= name.length + MAP_ENTRY_BYTES
    if (this.#bytesLeft < 0)
      throw new HintedError(
        `over ${this.#last.size} keys appear in the file more than once, which is too many to deduplicate`,
        'import it in parts: choose them with --prefix, or split the file and add --replace',
      )
    this.#last.set(name, line)
    return false
  }

  /** Call this only after all lines have been added. */
  isLast(key: Uint8Array, line: number): boolean {
    return this.#last.size === 0 || (this.#last.get(mapKeyOf(key)) ?? line) === line
  }

  /** Sets the key's bits in the Bloom filter, and returns true if all were already set. */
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
