// Recovers the numbers that `JSON.parse` has rounded, because a stale read would pass if two values became one. Such a line is parsed again
// with those numbers in quotes.
import { ExactNumber, isList, type JsonValue } from './json-value.ts'

/** The members that hold an operation's values, in both formats. The other members are ignored, or checked for their range. */
const MEMBERS = ['value', 'result', 'argument', 'seen']
/** Spares most lines the search: a number of up to 15 digits survives, unless it has an exponent. An escape could hide a member's name. */
const MAY_BE_ROUNDED = /"(?:value|result|argument)"\s*:\s*(?:[[{]|-?[\d.]{16}|-?[\d.]+[eE])|\\u00[67]/
const LONG_NUMBER = /[\d.]{16}|\d[eE]/
/** An escape, a quote or a number. */
const TOKEN = /\\.|"|-?\d[\d.eE+-]*/g
/** A number that would need more zeros than this is written with an exponent. */
const ZEROS_MAX = 20n

type Members = Readonly<Record<string, JsonValue | undefined>>

/** `members` must be the result of parsing `text`. */
export function withExactNumbers(members: Members, text: string): Members {
  if (!MAY_BE_ROUNDED.test(text) || !LONG_NUMBER.test(text)) return members
  const quoted = quoteRounded(text)
  if (quoted === text) return members
  const exact = JSON.parse(quoted) as Members
  const restored = { ...members }
  for (const name of MEMBERS) {
    const value = members[name]
    if (value !== undefined) restored[name] = restore(value, exact[name])
  }
  return restored
}

function quoteRounded(text: string): string {
  let isInString = false
  return text.replaceAll(TOKEN, (token) => {
    if (token === '"') isInString = !isInString
    else if (!isInString && isRounded(token)) return `"${canonicalNumber(token)}"`
    return token
  })
}

/** A JavaScript number stands for the decimal that it prints as, and a fraction also for the longer forms that other languages print. */
function isRounded(literal: string): boolean {
  const number = Number(literal)
  if (!Number.isFinite(number)) return true
  if (!Number.isInteger(number) && isPrintedDouble(literal, number)) return false
  return String(number) !== literal && canonicalNumber(String(number)) !== canonicalNumber(literal)
}

/** Whether C's `%.16g` or `%.17g` prints the number so. For example, 0.1 becomes `0.10000000000000001`. */
const isPrintedDouble = (literal: string, number: number): boolean =>
  [16, 17].some((digits) => canonicalNumber(number.toPrecision(digits)) === canonicalNumber(literal))

function restore(value: JsonValue, quoted: JsonValue | undefined): JsonValue {
  if (typeof value === 'number' && typeof quoted === 'string') return new ExactNumber(quoted)
  if (value === null || typeof value !== 'object') return value
  const parts = quoted as Members
  if (isList(value)) return value.map((item, at) => restore(item, parts[at]))
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, restore(item, parts[name])]))
}

/** Gives all spellings of a number one text, such as `1500` for `1.50e3`. */
function canonicalNumber(literal: string): string {
  const [mantissa = '', power = '0'] = literal.split(/e/i)
  const sign = mantissa.startsWith('-') ? '-' : ''
  const [whole = '', fraction = ''] = mantissa.slice(sign.length).split('.')
  const padded = (whole + fraction).replace(/^0+/, '')
  const digits = padded.replace(/(?<!0)0+$/, '')
  if (digits === '') return '0'
  const exponent = BigInt(power) + BigInt(padded.length - digits.length - fraction.length)
  const point = BigInt(digits.length) + exponent
  if (exponent > ZEROS_MAX || point < -ZEROS_MAX) return `${sign}${digits}e${exponent}`
  if (exponent >= 0n) return sign + digits.padEnd(Number(point), '0')
  if (point <= 0n) return `${sign}0.${digits.padStart(Number(-exponent), '0')}`
  return `${sign}${digits.slice(0, Number(point))}.${digits.slice(Number(point))}`
}
