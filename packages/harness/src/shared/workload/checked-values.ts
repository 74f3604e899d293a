// Values of up to 200 kB whose length and every byte follow from a short name, so that a reader can check them.
import { crc32 } from 'node:zlib'
import { SeededRandom } from '../seeded-random.ts'

export const VALUE_BYTES_MAX = 200_000
/** Frames and rows beyond 16 KiB take other paths than smaller ones. */
const LARGE_BYTES_MIN = 16_384
const SEPARATOR = '|'
const OFFSETS = 65_536
const NAME_LENGTH_MAX = 64

export class CheckedValues {
  /** The number of large values that were read intact. */
  largeReads = 0
  /** Random capitals. Each value has another part of them, so that a mixture of two values equals neither. */
  readonly #letters: string = Buffer.from(
    new SeededRandom(0, 'letters').bytes(OFFSETS + VALUE_BYTES_MAX).map((byte) => 65 + (byte % 26)),
  ).toString('latin1')

  /** Half of the names have a large value. The other lengths are spread over all orders of magnitude. */
  textOf(name: string): string {
    const random = new SeededRandom(crc32(name), 'value')
    const length = random.chance(0.5)
      ? random.wholeOfAnyScale(LARGE_BYTES_MIN, VALUE_BYTES_MAX)
      : random.wholeOfAnyScale(name.length + 1, LARGE_BYTES_MIN)
    const offset = random.below(OFFSETS)
    return name + SEPARATOR + this.#letters.slice(offset, offset + length - name.length - 1)
  }

  /** Returns the value's name. A damaged value gets a name that no client wrote. */
  nameOf(text: string): string {
    // The name is copied, because V8 would keep the whole value in memory for as long as the history holds a slice of it.
    const name = Buffer.from(text.slice(0, NAME_LENGTH_MAX).split(SEPARATOR, 1).join()).toString()
    if (text !== this.textOf(name)) return `damaged: ${text.length} characters of ${name}`
    if (text.length >= LARGE_BYTES_MIN) this.largeReads += 1
    return name
  }
}
