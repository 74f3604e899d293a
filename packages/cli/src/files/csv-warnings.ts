// Warns about cells that may not be parsed as the file's author intended (docs/operations/files.md, "Texts and numbers").
//
// Without a type, the import warns you of the first number that loses its form, as `1.10` does, and of a column that gives both numbers
// and digits as text, as `10115` and `01067` do.
import type { DecimalMark } from './csv-cells.ts'
import { quoted } from './entry.ts'

/** Recognizes numeric-looking cells that were kept as text, such as the postal code 01067, the phone number +4930123 or a long ID. */
const DIGITS = /^[+-]?\d+(?:[.,]\d+)?$/

interface Cell {
  readonly line: number
  readonly cell: string
}

/** Emits each kind of warning only once, for the first affected row. */
export class CellWarnings {
  readonly #note: (text: string) => void
  readonly #given = new Set<string>()
  #firstNumber: Cell | null = null
  #firstDigits: Cell | null = null

  constructor(note: (text: string) => void) {
    this.#note = note
  }

  /** Checks a value whose type was guessed, because neither its row nor `--type` specified one. */
  guessedType(line: number, cell: string, value: string | number, decimal: DecimalMark | undefined): void {
    if (typeof value === 'number') {
      this.#firstNumber ??= { line, cell }
      if (isRewritten(cell, value, decimal))
        this.#once(
          'rewritten',
          `line ${line}: ${quoted(cell)} is read as the number ${value}; add --type text to keep values as they are written, or --type number`,
        )
    } else if (DIGITS.test(cell)) this.#firstDigits ??= { line, cell }
    const [number, digits] = [this.#firstNumber, this.#firstDigits]
    if (number !== null && digits !== null && !this.#given.has('mixed'))
      this.#once(
        'mixed',
        `${quoted(number.cell)} in line ${number.line} is read as a number, but ${quoted(digits.cell)} in line ${digits.line} as text; add --type text if all values are text`,
      )
  }

  /** Warns of what may be a database's escape, although `--backslash-escapes` is off. It may also be part of a path or of JSON. */
  keptBackslash(line: number, escape: string): void {
    this.#once(
      'escape',
      `line ${line} has ${escape}, which is read literally; if PostgreSQL's COPY or MySQL wrote the file, add --backslash-escapes`,
    )
  }

  /** `mysql --batch` writes SQL NULL and the string "NULL" identically, so the cell is ambiguous. */
  nullAsText(line: number): void {
    this.#once('null', `line ${line}: NULL is read as text; leave rows without a value out of the file`)
  }

  /** pandas and R write their row labels into such a column. */
  unnamedColumn(): void {
    this.#once('unnamed', 'an unnamed column at the start of the rows is ignored')
  }

  quotedKey(line: number): void {
    this.#once(
      'quotes',
      `line ${line}: the quotes are kept as part of the key; add --quotes if they enclose cells`,
    )
  }

  #once(kind: string, text: string): void {
    if (this.#given.has(kind)) return
    this.#given.add(kind)
    this.#note(text)
  }
}

/**
 * Returns whether the parsed number prints differently from its cell. A user who specifies the decimal mark expects `1.234,5` to be
 * reformatted, but may not expect `1,10` to lose its zero.
 */
function isRewritten(cell: string, value: number, decimal: DecimalMark | undefined): boolean {
  const [written, printed] = [cell.replace(',', '.'), String(value)]
  return written !== printed && (decimal === undefined || written.startsWith(printed))
}
