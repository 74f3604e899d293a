// What a cell of CSV means: a text or a number, as spreadsheets write them (docs/operations/files.md, "Texts and numbers").
import { quoted, InvalidEntryError } from './entry.ts'

export const cellTypes = ['text', 'number'] as const
export type CellType = (typeof cellTypes)[number]
export const decimalMarks = ['point', 'comma'] as const
export type DecimalMark = (typeof decimalMarks)[number]

export interface CellStyle {
  readonly delimiter: string
  /** Missing: each number has to show which mark it uses. */
  readonly decimal?: DecimalMark | undefined
}

/** A spreadsheet runs a cell that begins so, also behind blanks and in the wide letters of East Asia. */
const FORMULA = /^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/
/** A spreadsheet makes a number, date or truth value of such a cell, and saves that in its own form: 007, 1e5, 1/2, true. */
const CONVERTED = /^\s*(?:[($€£.,]*\d[\d\s.,:/%+\-e)$€£'’]*|true\s*|false\s*)$/i

/** Apostrophes before such a text get one more, so that `unescapeTextCell` can always remove exactly one. */
function needsApostrophe(text: string): boolean {
  const bare = text.replace(/^'+/, '')
  return FORMULA.test(bare) || CONVERTED.test(bare)
}

/** Returns the cell that stays this text in a spreadsheet. */
export const escapeTextCell = (text: string): string => (needsApostrophe(text) ? `'${text}` : text)

/** Undoes `escapeTextCell`. Any other apostrophe is a part of the text, as in `'tis`. */
export const unescapeTextCell = (cell: string): string =>
  cell.startsWith("'") && needsApostrophe(cell) ? cell.slice(1) : cell

/** Returns a cell that reads as this number whichever mark the reader expects: 1.234 could be a thousand, and 1.2340 cannot. */
export function formatNumberCell(number: number, decimal: DecimalMark): string {
  const text = String(number).replace(/^-?[1-9]\d{0,2}\.\d{3}(?=e|$)/, '$&0')
  return decimal === 'comma' ? text.replace('.', ',') : text
}

const forms: Readonly<Record<DecimalMark, RegExp>> = {
  point: /^(-?(?:\d+|[1-9]\d{0,2}(?:[,'’\u00a0\u202f]\d{3})+))(?:\.(\d+))?(e[+-]?\d+)?$/i,
  comma: /^(-?(?:\d+|[1-9]\d{0,2}(?:[.'’\u00a0\u202f]\d{3})+))(?:,(\d+))?(e[+-]?\d+)?$/i,
}
/** Texts that also have the form of a number: leading zeros, more digits than a spreadsheet keeps, an IP address, hexadecimal 12e34. */
const CODE = /^-?0\d|^-0$|^-?\d{15}\d+$|^\d+(?:\.\d+){3}$|^\d+e\d+$/i

/** Returns the value of a cell. Without a type, a cell is a number if it is written as one. @throws UnfitError if it could be two values. */
export function parseValueCell(cell: string, type: CellType | undefined, style: CellStyle): string | number {
  refuseRounded(cell)
  if (type === 'text') return unescapeTextCell(cell)
  if (type === 'number') {
    const number = parseNumberCell(cell.trim(), style)
    if (number === null)
      throw new InvalidEntryError(`${quoted(cell)} is not a number, or has too many digits`)
    return number
  }
  const number = CODE.test(cell) ? null : parseNumberCell(cell, style)
  if (number === null) return unescapeTextCell(cell)
  // These could be lists or versions: 100,200,300 or 10.100.200, and "1,5" where a comma is not the decimal mark.
  const mayBeText = /^\d+(?:[.,]\d{3}){2,}$/.test(cell) || (style.delimiter === ',' && /^\d+,\d+$/.test(cell))
  if (mayBeText && style.decimal === undefined) throw ambiguousNumberError(cell)
  return number
}

/** Returns the key in a cell. @throws UnfitError */
export function parseKeyCell(cell: string): string {
  refuseRounded(cell)
  return unescapeTextCell(cell)
}

/** From twelve digits on, a spreadsheet saves for example 4111111111111111 as 4.11111E+15. An export writes a small e. */
function refuseRounded(cell: string): void {
  if (Number(/^[-\u2212]?\d(?:[.,]\d+)?E\+(\d+)$/.exec(cell)?.[1]) >= 11)
    throw new InvalidEntryError(
      `${quoted(cell)} may be a long ID that a spreadsheet has rounded: format its column as text, or to show all digits`,
    )
}

function parseNumberCell(cell: string, { decimal, delimiter }: CellStyle): number | null {
  if (decimal !== undefined) return parseNumber(cell, decimal)
  const [point, comma] = [parseNumber(cell, 'point'), parseNumber(cell, 'comma')]
  if (point === null || comma === null || point === comma) return point ?? comma
  // A file with commas between its cells comes from a place that writes decimal points.
  if (delimiter === ',' && cell.includes('.')) return point
  throw ambiguousNumberError(cell)
}

const ambiguousNumberError = (cell: string): InvalidEntryError =>
  new InvalidEntryError(`${quoted(cell)} is ambiguous: add --decimal point, --decimal comma or --type text`)

/** The longest double has about 1,100 characters. Millions of groups of digits would overflow the stack of a regular expression. */
const NUMBER_CHARACTERS_MAX = 2_000

/** Returns null if the cell is no number with this mark, or if a number cannot keep its digits. */
function parseNumber(cell: string, mark: DecimalMark): number | null {
  if (cell.length > NUMBER_CHARACTERS_MAX) return null
  const [, grouped, fraction = '', exponent = ''] = forms[mark].exec(cell.replace(/^\u2212/, '-')) ?? []
  if (grouped === undefined) return null
  const integerDigits = grouped.replaceAll(/[^\d-]/g, '')
  const number = Number(`${integerDigits}.${fraction}0${exponent}`)
  // Adding 0 turns -0 into 0, which a spreadsheet means by it and which every codec stores.
  return significantDigits(String(number)) === significantDigits(integerDigits + fraction) ? number + 0 : null
}

/** Returns the digits of a number without its exponent and its leading and trailing zeros. */
export function significantDigits(number: string): string {
  const digits = number.replace(/e.*/, '').replaceAll(/[.-]/g, '').replace(/^0+/, '')
  let end = digits.length
  while (digits[end - 1] === '0') end -= 1
  return digits.slice(0, end)
}
