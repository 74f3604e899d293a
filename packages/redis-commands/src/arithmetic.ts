// Exact arithmetic for the counters in strings and hashes. Decimals keep 17 places as in Redis, and 0.1 + 0.2 is 0.3.
import { CommandError, overflow } from './errors.ts'

const PLACES = 17
/** The maximum number of digits before the decimal point, based on the largest number that Redis supports. */
const DIGITS_MAX = 4_932
const NUMBER = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,5}))?$/i
const INFINITE = /^[+-]?inf(?:inity)?$/i

const tooLarge = (): never => {
  throw new CommandError('ERR increment would produce NaN or Infinity')
}

/**
 * Returns the number as a fixed-point integer, scaled by 10^PLACES.
 * @throws CommandError
 */
export function parseDecimal(text: Buffer): bigint {
  const digits = text.toString('latin1')
  const [, sign, whole = '', part = '', exponent = '0'] = NUMBER.exec(digits) ?? []
  if (whole + part === '') {
    if (INFINITE.test(digits)) return tooLarge()
    throw new CommandError('ERR value is not a valid float')
  }
  if (whole.length + Number(exponent) > DIGITS_MAX) return tooLarge()
  const units = rounded(whole + part, whole.length + Number(exponent) + PLACES)
  return sign === '-' ? -units : units
}

/** Returns the first `count` digits as a rounded integer. Rounding inspects only the next digit, so very long inputs cost nothing extra. */
function rounded(digits: string, count: number): bigint {
  if (count < 0) return 0n
  return BigInt(digits.slice(0, count).padEnd(count, '0')) + (digits.charAt(count) >= '5' ? 1n : 0n)
}

/** Formats a fixed-point number in plain notation, without trailing zeros. */
export function formatDecimal(units: bigint): string {
  const digits = String(units < 0n ? -units : units).padStart(PLACES + 1, '0')
  const part = digits.slice(-PLACES).replace(/0+$/, '')
  return `${units < 0n ? '-' : ''}${digits.slice(0, -PLACES)}${part === '' ? '' : `.${part}`}`
}

/**
 * Returns the exact sum, as a number if it is a safe integer.
 * @throws CommandError if the sum does not fit into 64 bits.
 */
export function addIntegers(one: number | bigint, other: number | bigint): number | bigint {
  if (typeof one === 'number' && typeof other === 'number' && Number.isSafeInteger(one + other))
    return one + other
  const sum = BigInt(one) + BigInt(other)
  if (BigInt.asIntN(64, sum) !== sum) throw new CommandError(overflow)
  return Number.isSafeInteger(Number(sum)) ? Number(sum) : sum
}
