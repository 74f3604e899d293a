// The random source for one input. Most inputs are small, so that many can be tried, but a few may reach the run's size limit.
import { SeededRandom } from '../../shared/seeded-random.ts'

const LARGE_INPUTS = 0.1
const SMALL_COUNT_MAX = 4

/** Boundary values for parsers, counters and floating-point numbers. */
const EDGE_NUMBERS = [
  ...'0 -0 1 -1 007 +1 255 1024 65536 1048570 1048576 8388607 2147483648 4294967296 315576000000'.split(' '),
  ...'9007199254740991 -9007199254740991 9007199254740993 9223372036854775807 -9223372036854775809'.split(
    ' ',
  ),
  ...'1.5 .5 1. 1e21 1e308 1e309 1e-400 1e4931 1e99999 1e-99999 inf -inf nan 0x10'.split(' '),
]
/** Long repetitions of these strings trigger backtracking in poorly written regular expressions. */
const RUNS = [
  '1',
  '0',
  ' ',
  '\t',
  'a',
  '1,',
  '1.',
  '\\',
  '"',
  "'",
  '*a',
  '[',
  '[\0-\xff]',
  '{',
  '=',
  '\r',
  '\xff',
]
const WORDS = ['', 'a', 'b', 'hello', '__proto__', 'constructor', 'a b', '\r\n', '\0', '\xc3\xa4', '\xff\xfe']

/** The generated strings are binary (latin1), with one character per byte. */
export class FuzzRandom extends SeededRandom {
  /** The remaining byte budget for the large pieces of this input. */
  #bytesLeft: number

  constructor(seed: number, stream: string, bytesMax: number) {
    super(seed, stream)
    this.#bytesLeft = this.chance(LARGE_INPUTS) ? bytesMax : 0
  }

  /**
   * Returns a repeat count for an item of `unitBytes`. It is usually small, but in a large input it can reach `max`, and is often close to
   * it.
   */
  count(max: number, unitBytes: number = 1): number {
    const limit = Math.min(max, Math.floor(this.#bytesLeft / unitBytes))
    if (limit <= SMALL_COUNT_MAX || this.chance(0.6)) return this.below(Math.min(max, SMALL_COUNT_MAX) + 1)
    const count = this.chance(0.4) ? limit - this.below(3) : this.wholeOfAnyScale(1, limit)
    this.#bytesLeft -= count * unitBytes
    return count
  }

  /** Returns a list of `count(max, unitBytes)` items. The items of a long list are small. */
  many<Item>(max: number, unitBytes: number, make: (index: number) => Item): Item[] {
    const length = this.count(max, unitBytes)
    const left = this.#bytesLeft
    if (length > SMALL_COUNT_MAX) this.#bytesLeft = 0
    const items = Array.from({ length }, (_, index) => make(index))
    if (length > SMALL_COUNT_MAX) this.#bytesLeft = left
    return items
  }

  repeated(unit: string, bytesMax: number): string {
    return unit.repeat(this.count(Math.floor(bytesMax / unit.length), unit.length))
  }

  /** Calls a randomly chosen function and returns its result. */
  oneOf<Made>(...makers: readonly (() => Made)[]): Made {
    return this.pick(makers)()
  }

  /** Returns a numeric string: a small number, a boundary value, or a run of digits that may have an invalid suffix. */
  numeral(bytesMax: number): string {
    if (this.chance(0.5)) return String(this.below(100))
    if (this.chance(0.6)) return this.pick(EDGE_NUMBERS)
    const digits = this.repeated(this.pick(['1', '0', '9']), bytesMax)
    return `${this.pick(['', '', '-', '0.', '1e'])}1${digits}${this.pick(['', '', 'x', '.', 'e', ' '])}`
  }

  text(bytesMax: number): string {
    return this.oneOf(
      () => this.pick(WORDS),
      () => this.numeral(bytesMax),
      () => this.repeated(this.pick(RUNS), bytesMax) + this.pick(WORDS),
    )
  }
}

export const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1')
