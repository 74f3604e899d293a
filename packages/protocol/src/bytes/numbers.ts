// Defines the numbers allowed on the wire. Decoders reject any other number, and encoding one is a programming error.

export const U8_MAX = 0xff
export const U16_MAX = 0xffff
export const U32_MAX = 0xffff_ffff

/** True for a safe integer of either sign, except -0, which would not round-trip through every language. */
export function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && !Object.is(value, -0)
}

/** True for a non-negative safe integer. */
export function isNatural(value: unknown): value is number {
  return isInteger(value) && value >= 0
}

/** True for a duration or timestamp in ms: a number from 0 to 2^53 - 1, possibly fractional. */
export function isMilliseconds(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER && !Object.is(value, -0)
}

/** True for a position in a node's write-ahead log: a natural number, or a multiple of 4,096 below 2^64, which a float64 holds exactly. */
export function isLogPosition(value: unknown): value is number {
  return (
    isNatural(value) || (typeof value === 'number' && value > 0 && value < 2 ** 64 && value % 4_096 === 0)
  )
}
