// Converts the times of a file that names no time zone, as MySQL and SQLite write them. The rules of the zones come from `Intl`.

/** Returns how many ms the zone's clocks are ahead of UTC at this moment. */
export type TimeZone = (utcMs: number) => number

const DAY_MS = 86_400_000

/** Returns the ms of `Z`, `UTC`, `+01`, `+0530` or `-05:30`; null for any other text. */
export function parseUtcOffset(text: string): number | null {
  if (text === 'Z' || text === 'UTC') return 0
  const [, sign, hours, minutes = 0] = /^([+-])([01]\d|2[0-3])(?::?([0-5]\d))?$/.exec(text) ?? []
  return sign === undefined
    ? null
    : (sign === '-' ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes))
}

/** Takes an offset, or a name such as `Europe/Berlin`. @throws RangeError if there is no such zone. */
export function timeZoneNamed(name: string): TimeZone {
  const fixed = parseUtcOffset(name)
  if (fixed !== null) return () => fixed
  const format = new Intl.DateTimeFormat('en', { timeZone: name, timeZoneName: 'longOffset' })
  // The text ends with `GMT+01:00`, or with `GMT` alone.
  return (utcMs) => parseUtcOffset(/[+-]\d\d:\d\d/.exec(format.format(utcMs))?.[0] ?? 'Z') ?? 0
}

/** Returns the moments at which the zone's clocks show this time: none if they skip it in spring, two if they repeat it in autumn. */
export function utcTimesOf(localMs: number, zone: TimeZone): number[] {
  const offsets = new Set([zone(localMs - DAY_MS), zone(localMs + DAY_MS)])
  return [...offsets].filter((offset) => zone(localMs - offset) === offset).map((offset) => localMs - offset)
}
