// Numbers with a point, added as people write them: 0.1 and 0.2 are 0.3. Redis keeps 17 digits behind the point, too.
import { CommandError } from './arguments.ts'

const PLACES = 17
/** Digits in front of the point that Redis's largest number has not. */
const DIGITS_MAX = 4_932
const NUMBER = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,5}))?$/i
const INFINITE = /^[+-]?inf(?:inity)?$/i

const tooLarge = (): never => {
  throw new CommandError('ERR increment would produce NaN or Infinity')
}

/** Returns the number in units of its last place. @throws Refused */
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

/** Returns the number in the first `count` digits. Only the next digit decides the rounding, so a million more cost nothing. */
function rounded(digits: string, count: number): bigint {
  if (count < 0) return 0n
  return BigInt(digits.slice(0, count).padEnd(count, '0')) + (digits.charAt(count) >= '5' ? 1n : 0n)
}

/** Writes all digits, without zeros at the end. */
export function formatDecimal(units: bigint): string {
  const digits = String(units < 0n ? -units : units).padStart(PLACES + 1, '0')
  const part = digits.slice(-PLACES).replace(/0+$/, '')
  return `${units < 0n ? '-' : ''}${digits.slice(0, -PLACES)}${part === '' ? '' : `.${part}`}`
}
