// The scores of sorted sets, as text and as bytes that sort like the numbers.
import { formatShortest } from '@quorate/lua'
import { parseInteger } from '../values.ts'
import { NO_BYTES } from '../formats/page.ts'
import { PrefixedItem } from '../formats/prefixed-item.ts'

export const SCORE_BYTES = 8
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
  const integer = parseInteger(argument)
  if (integer !== null) return integer
  const text = argument.toString('latin1')
  const score = parseDouble(text)
  if (!Number.isFinite(score)) return INFINITE.test(text) ? score : null
  return score === 0 && /[1-9]/.test(DECIMAL.exec(text)?.[1] ?? '') ? null : score
}

/** Adding 0 turns -0 into 0, as in a stored score. */
export const formatScore = (score: number): string => formatShortest(score + 0)

/** The key is `score | name`. The score is big-endian, with its sign bit flipped, and all other bits too if it is negative. */
export function scoreItem(score: number, name: Buffer): PrefixedItem {
  // Adding 0 turns -0 into 0, as the two must not sort apart.
  scratch.setFloat64(0, score + 0)
  const mask = score < 0 ? -1 : 0
  return new PrefixedItem(
    SCORE_BYTES,
    scratch.getInt32(0) ^ (mask | (1 << 31)),
    scratch.getInt32(4) ^ mask,
    name,
    NO_BYTES,
    0,
  )
}

export const scoreKey = (score: number, name: Buffer): Buffer => scoreItem(score, name).key

export function readScore(bytes: Buffer, at: number): number {
  const high = bytes.readInt32BE(at)
  const mask = high < 0 ? 0 : -1
  scratch.setInt32(0, high ^ (mask | (1 << 31)))
  scratch.setInt32(4, bytes.readInt32BE(at + 4) ^ mask)
  return scratch.getFloat64(0)
}
