// Reads a length of time such as `30s`, for the client, the command line and the harness. Each caller rounds, and checks its own range.

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** The unit is required, because half of all readers would take `60` for seconds. */
const DURATION = /^(\d{1,20})(?:\.(\d{1,30}))?(ms|s|m|h|d)$/

/** Returns the milliseconds, which may have a fraction, or NaN if the text is not a duration. */
export function millisecondsOf(text: string): number {
  const [, integer = '', decimals = '', unit = ''] = DURATION.exec(text) ?? []
  const factor = unitMs[unit]
  if (factor === undefined) return Number.NaN
  if (decimals === '') return Number(integer) * factor
  // The product is taken of integers, because `1.1 * 3_600_000` is slightly too large and would be rounded up.
  return Number(`${BigInt(integer + decimals) * BigInt(factor)}e-${decimals.length}`)
}

/** Lets a flag or a variable say `10S` for ten seconds. `5M` stays as it is and is no duration, because it could mean months. */
export const lowercaseUnit = (text: string): string => (text.endsWith('M') ? text : text.toLowerCase())
