// Converts and prints numbers as the C code of Redis does on x86-64.

const INT64_MIN = -(2n ** 63n)
/** Enough digits to tell an exact half from a number close to it. */
const EXACT_DIGITS = 45
/** Redis prints a very large or small number without an exponent if it needs at most this many decimal places, or trailing zeros. */
const PLAIN_PLACES_MAX = 6
const PLAIN_ZEROS_MAX = 7
/** Every safe integer is below the next power. */
const POWERS_OF_TEN = Array.from({ length: 16 }, (_, exponent) => 10 ** exponent)

/** Casts to `long long`. The processor gives the smallest integer for every number that does not fit. */
export function toInt64(value: number): bigint {
  return Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : INT64_MIN
}

/** Casts to `unsigned long long`. */
export function toUint64(value: number): bigint {
  if (value >= 2 ** 64) return 0n
  return value >= 0 ? BigInt(Math.trunc(value)) : BigInt.asUintN(64, toInt64(value))
}

/** Casts to `long long` and then to `int`, like `luaL_checkint`. */
export function toInt32(value: number): number {
  return Math.abs(value) < 2 ** 63 ? value | 0 : 0
}

/** The estimated nanoseconds of `formatDouble`. */
export function formatFuel(value: number): number {
  return (value | 0) === value ? 40 : 500
}

/** Prints like `%.{precision}g`. */
export function formatDouble(value: number, precision: number): string {
  if (value !== 0 && Number.isSafeInteger(value) && Math.abs(value) < (POWERS_OF_TEN[precision] ?? Infinity))
    return String(value)
  // The shortest form is also the rounded one if it is short enough, and either exact or within the 15 digits that every double keeps.
  if (
    Math.abs(value) >= 1e-4 &&
    Math.abs(value) < 1e6 &&
    (precision <= 15 || Number.isInteger(value * 256))
  ) {
    const shortest = String(value)
    if (shortest.length <= precision) return shortest
  }
  const sign = hasSignBit(value) ? '-' : ''
  if (value === 0) return `${sign}0`
  if (!Number.isFinite(value)) return sign + (Number.isNaN(value) ? 'nan' : 'inf')
  const rounded = roundHalfToEven(Math.abs(value), precision)
  const mark = rounded.indexOf('e')
  const exponent = Number(rounded.slice(mark + 1))
  const digits = rounded.charAt(0) + rounded.slice(2, mark).replace(/0+$/, '')
  if (exponent < -4 || exponent >= precision)
    return `${sign}${withPoint(digits, 1)}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`
  return sign + (exponent < 0 ? `0.${'0'.repeat(-exponent - 1)}${digits}` : withPoint(digits, exponent + 1))
}

/** Prints a score or another double of a reply or command: the fewest digits that identify the number, in the notation that Redis picks. */
export function formatShortest(value: number): string {
  if (Number.isNaN(value)) return 'nan'
  if (value === 0 || !Number.isFinite(value)) return formatDouble(value, 1)
  const size = Math.abs(value)
  if (Number.isSafeInteger(value) || (size >= 1e-3 && size < 1e4)) return String(value)
  if (Number.isInteger(value) && size <= 2 ** 62) return String(BigInt(value))
  const scientific = value.toExponential()
  const [mantissa = '', exponent] = scientific.split('e')
  const digits = mantissa.replaceAll(/\D/g, '')
  const places = digits.length - 1 - Number(exponent)
  if (places > PLAIN_PLACES_MAX || -places > PLAIN_ZEROS_MAX) return scientific
  // From 1e21 on, `String` would use an exponent.
  return places > 0 ? String(value) : `${value < 0 ? '-' : ''}${digits}${'0'.repeat(-places)}`
}

/** Returns the bytes of a printed number. For so few, a loop is twice as fast as `Buffer.from`. */
export function asciiBytes(printed: string): Buffer {
  const bytes = Buffer.allocUnsafe(printed.length)
  for (let at = 0; at < printed.length; at++) bytes[at] = printed.charCodeAt(at)
  return bytes
}

const bits = new DataView(new ArrayBuffer(8))

function hasSignBit(value: number): boolean {
  bits.setFloat64(0, value)
  return bits.getInt8(0) < 0
}

function withPoint(digits: string, position: number): string {
  return digits.length > position
    ? `${digits.slice(0, position)}.${digits.slice(position)}`
    : digits.padEnd(position, '0')
}

/** `toExponential` rounds an exact half up, but C rounds it to the even digit. */
function roundHalfToEven(value: number, precision: number): string {
  // Only a number with at most 18 significant digits can be an exact half, and it has few binary places.
  if (value < 1e40 && Number.isInteger(value * 2 ** 30)) {
    const exact = value.toExponential(EXACT_DIGITS)
    const kept = exact.slice(0, precision + 1)
    const half = /^50*(e.*)/.exec(exact.slice(precision + 1))
    if (half !== null && /[02468]\.?$/.test(kept)) return `${kept}${half[1]}`
  }
  return value.toExponential(precision - 1)
}
