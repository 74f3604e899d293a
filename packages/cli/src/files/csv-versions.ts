// Refuses a column in which `1.10` may be a version (docs/operations/files.md, "Texts and numbers").
//
// A program that prints numbers either drops their trailing zeros, as in 1.1 and 4.25, or gives them all the same number of decimals, as in
// 1.10 and 4.25. So the zero of 1.10 means something if the column also has 1.9 or 1.9.2.
import { HintedError } from '../exit-code.ts'
import { quoted } from './entry.ts'

/** Captures the decimals. A version has no sign and no thousands separator. */
const DECIMAL = /^\d+\.(\d+)$/
/** Matches the decimals of 1.10, but not those of 2.0, as Python prints a whole number, or of 1.050, which no version has. */
const LOSES_ZERO = /^[1-9]\d*0$/
/** The last part is short, so that a date such as 15.11.2030 does not match. */
const LONGER_VERSION = /^\d+\.\d+\.\d{1,3}(?:$|[-+])/

interface Cell {
  readonly line: number
  readonly cell: string
  readonly decimals: number
}

/** Returns the digits after the point, or undefined for a cell that cannot be a version. A version of three parts counts as having none. */
function decimalsOf(cell: string, value: string | number): string | undefined {
  if (typeof value === 'number') return DECIMAL.exec(cell)?.[1]
  return LONGER_VERSION.test(cell) ? '' : undefined
}

export class VersionDetector {
  /** The first cell with the most decimals, among those that lose a zero. */
  #longest: Cell | null = null
  /** The first cell with the fewest decimals. */
  #shortest: Cell | null = null

  /**
   * Takes a cell whose type and decimal mark were both guessed.
   * @throws HintedError
   */
  add(line: number, cell: string, value: string | number): void {
    const digits = decimalsOf(cell, value)
    if (digits === undefined) return
    const decimals = digits.length
    if (decimals < (this.#shortest?.decimals ?? Infinity)) this.#shortest = { line, cell, decimals }
    if (decimals > (this.#longest?.decimals ?? 0) && LOSES_ZERO.test(digits))
      this.#longest = { line, cell, decimals }
    const [longest, shortest] = [this.#longest, this.#shortest]
    if (longest !== null && shortest !== null && shortest.decimals < longest.decimals)
      throw new HintedError(
        `${quoted(longest.cell)} in line ${longest.line} would become the number ${Number(longest.cell)}, but may be a version, because line ${shortest.line} has ${quoted(shortest.cell)}`,
        'add --type text to keep the values as they are written, or --decimal point if they are numbers',
      )
  }
}
