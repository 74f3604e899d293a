// Warns of cells whose value may differ from what the file's author meant (docs/operations/files.md, "Texts and numbers").
import type { DecimalMark } from './csv-cells.ts'
import { quoted } from './entry.ts'

/** Digits that stay a text, such as the postal code 01067, the phone number +4930123 or a long ID. */
const DIGITS = /^[+-]?\d+(?:[.,]\d+)?$/

interface Cell {
  readonly line: number
  readonly cell: string
}

/** Gives each kind of warning once, for the first row that needs it. */
export class CellWarnings {
  readonly #note: (text: string) => void
  readonly #given = new Set<string>()
  #firstNumber: Cell | null = null
  #firstDigits: Cell | null = null

  constructor(note: (text: string) => void) {
    this.#note = note
  }

  /** Takes a value for which neither its row nor `--type` names a type. */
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

  /** Takes a cell that a database may have written, in an import without `--backslash-escapes`. */
  keptBackslashes(line: number, cell: string): void {
    const [escape] = /\\[\\0bfnrtvN]|\\$/.exec(cell) ?? []
    if (escape !== undefined)
      this.#once(
        'escape',
        `line ${line} has ${escape}, which is read literally; if PostgreSQL's COPY or MySQL wrote the file, add --backslash-escapes`,
      )
  }

  /** `mysql --batch` writes a missing value and the text NULL alike. */
  nullAsText(line: number): void {
    this.#once('null', `line ${line}: NULL is read as text; leave rows without a value out of the file`)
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

/** Whether the number prints otherwise than its cell. A user who names the decimal mark expects 1.234,5 to change, but perhaps not 1,10. */
function isRewritten(cell: string, value: number, decimal: DecimalMark | undefined): boolean {
  const [written, printed] = [cell.replace(',', '.'), String(value)]
  return written !== printed && (decimal === undefined || written.startsWith(printed))
}
