// Converts between CSV cells and strings or numbers, following spreadsheet conventions (docs/operations/files.md, "Texts and numbers").
//
// Without a type, `42`, `-1.50`, `1,234.5` and `6.022e+23` are numbers, and so is `1,5` unless the delimiter is a comma. `007`,
// `+4930123`, `10.0.0.1`, 16 digits or more and anything else are texts. `'42` and `'=A1` are texts without their apostrophe. `1,234` is
// refused without `--decimal`, and so is `1.234` unless the delimiter is a comma. `4.11111E+15` is refused with any type. `--type number`
// refuses cells such as `n/a` or an empty one.
import { AmbiguousEntryError, quoted, InvalidEntryError } from './entry.ts'

export const cellTypes = ['text', 'number'] as const
export type CellType = (typeof cellTypes)[number]
export const decimalMarks = ['point', 'comma'] as const
export type DecimalMark = (typeof decimalMarks)[number]

export interface CellStyle {
  readonly delimiter: string
  /** If undefined, the decimal mark is inferred from each number. */
  readonly decimal?: DecimalMark | undefined
}

/** Matches cells that a spreadsheet would run as a formula, including those with leading whitespace or full-width characters. */
const FORMULA = /^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/
/**
 * Matches cells that a spreadsheet would convert to a number, date or boolean and then save in its own format, such as 007, 1e5, 1/2 or
 * true.
 */
const CONVERTED = /^\s*(?:[($€£.,]*\d[\d\s.,:/%+\-e)$€£'’]*|true\s*|false\s*)$/i

/**
 * Returns whether the text needs a leading apostrophe to protect it in a spreadsheet. Existing apostrophes are ignored, so `'=1` becomes
 * `''=1` and `unescapeTextCell` can always remove exactly one.
 */
function needsApostrophe(text: string): boolean {
  const bare = text.replace(/^'+/, '')
  return FORMULA.test(bare) || CONVERTED.test(bare)
}

/** Escapes text so that a spreadsheet does not run or convert it. */
export const escapeTextCell = (text: string): string => (needsApostrophe(text) ? `'${text}` : text)

/** Reverses `escapeTextCell`. Any other apostrophe belongs to the text, as in `'tis`. */
export const unescapeTextCell = (cell: string): string =>
  cell.startsWith("'") && needsApostrophe(cell) ? cell.slice(1) : cell

/**
 * Formats a number so that it is unambiguous with either decimal mark. For example, 1.234 could be read as 1234, so it is written as
 * 1.2340.
 */
export function formatNumberCell(number: number, decimal: DecimalMark): string {
  const text = String(number).replace(/^-?[1-9]\d{0,2}\.\d{3}(?=e|$)/, '$&0')
  return decimal === 'comma' ? text.replace('.', ',') : text
}

const forms: Readonly<Record<DecimalMark, RegExp>> = {
  point: /^(-?(?:\d+|[1-9]\d{0,2}(?:[,'’\u00a0\u202f]\d{3})+))(?:\.(\d+))?(e[+-]?\d+)?$/i,
  comma: /^(-?(?:\d+|[1-9]\d{0,2}(?:[.'’\u00a0\u202f]\d{3})+))(?:,(\d+))?(e[+-]?\d+)?$/i,
}
/**
 * Matches identifiers that only resemble numbers: leading zeros, more digits than a spreadsheet keeps, IP addresses, and hex strings such
 * as 12e34.
 */
const CODE = /^-?0\d|^-0$|^-?\d{15}\d+$|^\d+(?:\.\d+){3}$|^\d+e\d+$/i

/**
 * Parses a value cell. Without a `type`, a cell that is written like a number becomes a number.
 * @throws InvalidEntryError if the cell is ambiguous.
 */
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
  // Some cells could be a list or a version instead of a number, such as `100,200,300` or `10.100.200`. So could `1,5` if the comma is not
  // the decimal mark.
  const mayBeText = /^\d+(?:[.,]\d{3}){2,}$/.test(cell) || (style.delimiter === ',' && /^\d+,\d+$/.test(cell))
  if (mayBeText && style.decimal === undefined) throw ambiguousNumberError(cell)
  return number
}

/**
 * Parses a key cell.
 * @throws InvalidEntryError
 */
export function parseKeyCell(cell: string): string {
  refuseRounded(cell)
  return unescapeTextCell(cell)
}

/**
 * Rejects a number that a spreadsheet has rounded. That happens from twelve digits up: 4111111111111111 is saved as 4.11111E+15. Quorate's
 * own exports use a lowercase e, so they are not rejected.
 */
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
  // A comma-delimited file comes from a locale that uses a decimal point.
  if (delimiter === ',' && cell.includes('.')) return point
  throw ambiguousNumberError(cell)
}

const ambiguousNumberError = (cell: string): AmbiguousEntryError =>
  new AmbiguousEntryError(
    `${quoted(cell)} is ambiguous`,
    'add --decimal point, --decimal comma or --type text',
  )

/**
 * The longest double has about 1,100 characters. Without a limit, millions of digit groups would overflow the regular expression's stack.
 */
const NUMBER_CHARACTERS_MAX = 2_000

/** Returns null if the cell is not a number with this decimal mark, or if converting it would lose digits. */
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
