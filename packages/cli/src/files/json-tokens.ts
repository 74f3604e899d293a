// Scans JSON text for how many elements it has, and for the numbers that get rounded. A reviver of `JSON.parse` sees the text of each number
// too, but takes nearly twice as long, and overflows the stack on deeply nested input.
import { significantDigits } from './csv-cells.ts'

/** Yields each number, comma and opening bracket that is outside of strings. The text need not be valid. */
function* tokensOf(json: string): Generator<string> {
  let isInString = false
  // Track strings with a flag, because a regular expression for a whole string would overflow its stack on millions of escapes.
  for (const [token] of json.matchAll(/\\.|["[{,]|-?\d[\d.eE+-]*/g)) {
    if (token === '"') isInString = !isInString
    else if (!isInString && !token.startsWith('\\')) yield token
  }
}

/** Whether the text has more than `max` commas, or more than `max` arrays and objects. */
export function hasMoreElementsThan(json: string, max: number): boolean {
  if (json.length <= max) return false
  let [commas, brackets] = [0, 0]
  for (const token of tokensOf(json)) {
    if (token === ',') commas += 1
    if (token === '[' || token === '{') brackets += 1
    if (commas > max || brackets > max) return true
  }
  return false
}

/** A fast pre-check: a double preserves any number with at most 15 digits, unless its exponent has three digits. */
const MAY_ROUND = /[\d.]{16}|\d[eE][+-]?\d{3}/
/** C programs print a double with up to 17 digits, such as 0.10000000000000001 for 0.1. */
const DOUBLE_DIGITS = 17

/** Yields the source text of each number in valid JSON that loses precision when parsed. */
export function* roundedNumbersIn(json: string): Generator<string> {
  if (!MAY_ROUND.test(json)) return
  for (const token of tokensOf(json)) if (MAY_ROUND.test(token) && isRounded(token)) yield token
}

export const isInteger = (token: string): boolean => /^-?\d+$/.test(token)

function isRounded(token: string): boolean {
  const number = Number(token)
  if (!Number.isFinite(number)) return true
  if (isInteger(token)) return String(number) !== token
  const digits = significantDigits(token.toLowerCase())
  return ![String(number), number.toPrecision(DOUBLE_DIGITS)].some(
    (kept) => significantDigits(kept) === digits,
  )
}
