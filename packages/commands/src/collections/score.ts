// The scores of sorted sets, as text and as bytes that sort like the numbers.
import { copyRange } from './tree/page.ts'

export const SCORE_BYTES = 8
const DIGITS = 17
const DECIMAL = /^[+-]?(\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i
const HEXADECIMAL = /^[+-]?0x([\da-f]+)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i
const INFINITE = /^[+-]?inf(?:inity)?$/i

const scratch = new DataView(new ArrayBuffer(SCORE_BYTES))

/** Parses the whole text like C's `strtod`. Returns NaN for anything else. */
export function parseDouble(text: string): number {
  if (DECIMAL.test(text)) return Number(text)
  const sign = text.startsWith('-') ? -1 : 1
  if (INFINITE.test(text)) return sign * Infinity
  const [, whole = '', fraction = '', exponent = '0'] = HEXADECIMAL.exec(text) ?? []
  return sign * Number.parseInt(whole + fraction, 16) * 2 ** (Number(exponent) - 4 * fraction.length)
}

/** Returns null unless the argument is a number that a double can hold without overflow or underflow. */
export function parseScore(argument: Buffer): number | null {
  const text = argument.toString('latin1')
  const score = parseDouble(text)
  if (!Number.isFinite(score)) return INFINITE.test(text) ? score : null
  return score === 0 && /[1-9]/.test(DECIMAL.exec(text)?.[1] ?? '') ? null : score
}

/** Formats like C's `%.17g`, which Redis 7.0 uses. */
export function formatScore(score: number): string {
  if (Number.isSafeInteger(score)) return String(score)
  if (!Number.isFinite(score)) return score < 0 ? '-inf' : 'inf'
  if (score < 0) return `-${formatScore(-score)}`
  // JavaScript rounds a tie up, whereas C rounds it to the even digit. A tie has 18 digits, and thus at most 25 binary places.
  const tie = Number.isInteger(score * 2 ** 25)
    ? /^(\d\.\d{15}[02468])50+e(.+)$/.exec(score.toExponential(2 * DIGITS))
    : null
  const [mantissa = '', power = ''] = tie?.slice(1) ?? score.toExponential(DIGITS - 1).split('e')
  const exponent = Number(power)
  if (exponent < -4 || exponent >= DIGITS)
    return `${trimZeros(mantissa)}e${power.charAt(0)}${power.slice(1).padStart(2, '0')}`
  const digits = mantissa.replace('.', '')
  return trimZeros(
    exponent < 0
      ? `0.${'0'.repeat(-exponent - 1)}${digits}`
      : `${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`,
  )
}

const trimZeros = (decimal: string): string => decimal.replace(/\.?0*$/, '')

/** Returns `score | name`. The score is big-endian, with its sign bit flipped, and all other bits too if it is negative. */
export function scoreKey(score: number, name: Buffer): Buffer {
  const key = Buffer.allocUnsafe(SCORE_BYTES + name.length)
  // Adding 0 turns -0 into 0, as the two must not sort apart.
  scratch.setFloat64(0, score + 0)
  const mask = score < 0 ? -1 : 0
  key.writeInt32BE(scratch.getInt32(0) ^ (mask | (1 << 31)))
  key.writeInt32BE(scratch.getInt32(4) ^ mask, 4)
  copyRange(name, 0, name.length, key, SCORE_BYTES)
  return key
}

export function readScore(bytes: Buffer, at: number): number {
  const high = bytes.readInt32BE(at)
  const mask = high < 0 ? 0 : -1
  scratch.setInt32(0, high ^ (mask | (1 << 31)))
  scratch.setInt32(4, bytes.readInt32BE(at + 4) ^ mask)
  return scratch.getFloat64(0)
}
