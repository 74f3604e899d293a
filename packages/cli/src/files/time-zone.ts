// Converts timestamps without a UTC offset, such as those written by MySQL and SQLite. Time zone rules come from `Intl`.

/** Returns the zone's UTC offset in ms at the given instant. */
export type TimeZone = (utcMs: number) => number

const DAY_MS = 86_400_000

/** Parses `Z`, `UTC`, `+01`, `+0530` or `-05:30` into an offset in ms. Returns null for other text. */
export function parseUtcOffset(text: string): number | null {
  if (text === 'Z' || text === 'UTC') return 0
  const [, sign, hours, minutes = 0] = /^([+-])([01]\d|2[0-3])(?::?([0-5]\d))?$/.exec(text) ?? []
  return sign === undefined
    ? null
    : (sign === '-' ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes))
}

/**
 * Accepts a UTC offset or a zone name such as `Europe/Berlin`.
 * @throws RangeError if there is no such zone.
 */
export function timeZoneNamed(name: string): TimeZone {
  const fixed = parseUtcOffset(name)
  if (fixed !== null) return () => fixed
  const format = new Intl.DateTimeFormat('en', { timeZone: name, timeZoneName: 'longOffset' })
  // The formatted date ends with an offset such as `GMT+01:00`, or with just `GMT`.
  return (utcMs) => parseUtcOffset(/[+-]\d\d:\d\d/.exec(format.format(utcMs))?.[0] ?? 'Z') ?? 0
}

/**
 * Returns the UTC instants that correspond to a local time. Around a daylight saving change, a skipped time has none and a repeated time
 * has two.
 */
export function utcTimesOf(localMs: number, zone: TimeZone): number[] {
  const offsets = new Set([zone(localMs - DAY_MS), zone(localMs + DAY_MS)])
  return [...offsets].filter((offset) => zone(localMs - offset) === offset).map((offset) => localMs - offset)
}
