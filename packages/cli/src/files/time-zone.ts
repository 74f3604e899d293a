// Converts timestamps without a UTC offset, such as those written by MySQL and SQLite.

/** A UTC offset, or the IANA name of a zone. */
export type TimeZone = string

/** Parses `Z`, `UTC`, `+01`, `+0530` or `-05:30` into an offset in ms. Returns null for other text. */
export function parseUtcOffset(text: string): number | null {
  if (text === 'Z' || text === 'UTC') return 0
  const [, sign, hours, minutes = 0] = /^([+-])([01]\d|2[0-3])(?::?([0-5]\d))?$/.exec(text) ?? []
  return sign === undefined
    ? null
    : (sign === '-' ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes))
}

/**
 * Accepts a UTC offset or a zone name such as `Europe/Berlin`. `Intl` also knows abbreviations such as `PST`, which `Temporal` refuses.
 * @throws RangeError if there is no such zone.
 */
export function timeZoneNamed(name: string): TimeZone {
  if (parseUtcOffset(name) !== null) return name
  const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions()
  // `Intl` also resolves a few names that `Temporal` lacks, which must fail before the first line is read.
  return Temporal.Now.zonedDateTimeISO(timeZone).timeZoneId
}

/**
 * Returns the UTC instants that correspond to a local time. Around a daylight saving change, a skipped time has none and a repeated time
 * has two.
 */
export function utcTimesOf(localMs: number, zone: TimeZone): number[] {
  const fixed = parseUtcOffset(zone)
  if (fixed !== null) return [localMs - fixed]
  const local = Temporal.Instant.fromEpochMilliseconds(localMs).toZonedDateTimeISO('UTC').toPlainDateTime()
  const earlier = local.toZonedDateTime(zone, { disambiguation: 'earlier' })
  if (!local.equals(earlier.toPlainDateTime())) return []
  const later = local.toZonedDateTime(zone, { disambiguation: 'later' })
  return [...new Set([earlier.epochMilliseconds, later.epochMilliseconds])]
}
