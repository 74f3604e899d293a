// Parses expiry times and TTLs in the formats used by applications, Redis and SQL databases (docs/operations/files.md, "Deadlines").
//
// `expiresAt` is ms or seconds since 1970, `2030-01-31T12:00:00Z` or `2030-01-31 12:00:00.123456+01`. With `--time-zone`, it may be
// `2030-01-31 12:00:00`, or `2030-01-31` for its midnight; a time that the zone's clocks skip or repeat is refused. An entry lives ten
// years at most, even with a later deadline.
//
// `ttl` is `60s` or `12h`, or an interval such as `26:00:00` or `1 day 02:00:00`. `ttlSeconds` and `ttlMs` also take a bare number. `0` is
// refused, because it means "never" to Memcached and "now" to Redis. An empty cell, `null`, `NULL`, `\N`, `infinity` and `-1` mean no
// expiry; `-infinity` and `-2` mean that the entry has expired.
import { limits } from '@quorate/protocol'
import { parseTtl } from '../usage/arguments.ts'
import { AmbiguousEntryError, type FileEntry, quoted, InvalidEntryError } from './entry.ts'
import { type Field, type RawFields, isMissing, textOf } from './fields.ts'
import { parseUtcOffset, type TimeZone, utcTimesOf } from './time-zone.ts'

/** Redis returns a TTL of -1 for a key that never expires, and PostgreSQL uses the timestamp `infinity`. */
const NEVER = /^(?:-1|infinity)$/i
/** Redis returns a TTL of -2 for a key that no longer exists. */
const GONE = /^(?:-2|-infinity)$/i

/** The expiry fields in order of precedence, each with the unit that applies to a bare number. */
const units = { expiresAt: '', ttlMs: 'ms', ttlSeconds: 's', ttl: '' } as const
const expiryFields = Object.keys(units) as (keyof typeof units)[]

/**
 * Returns the entry's expiry from the field with the highest precedence. Several fields may be set: entries saved from the client have both
 * `expiresAt` and `ttl`.
 * @throws InvalidEntryError
 */
export function parseExpiry(
  given: RawFields,
  timeZone: TimeZone | undefined,
): Pick<FileEntry, 'expiresAt' | 'ttl'> {
  const field = expiryFields.find((one) => !isMissing(given[one]) && !NEVER.test(textOf(given[one])))
  if (field === undefined) return {}
  const text = textOf(given[field])
  if (GONE.test(text)) return { expiresAt: 0 }
  return field === 'expiresAt'
    ? { expiresAt: parseDeadline(text, timeZone) }
    : { ttl: parseTtlField(field, text, units[field]) }
}

/**
 * Matches a PostgreSQL interval or a MySQL TIME: `3 days`, `1 day 02:00:00`, `26:00:00.5`. Months are not accepted, because their length
 * varies.
 */
const INTERVAL = /^(?:(\d+) days? ?)?(?:(\d+):([0-5]\d):([0-5]\d(?:\.\d+)?))?$/

function parseTtlField(field: Field, text: string, unit: string): number {
  try {
    const ms = parseMilliseconds(text, unit)
    return parseTtl(ms === null ? text.replace(' ', '') : `${Math.round(ms)}ms`)
  } catch {
    // RIOT writes a key's deadline as its `ttl`.
    if (field === 'ttl' && (Number(text) >= DEADLINE_MS_MIN || TIME.test(text)))
      throw new InvalidEntryError(
        `ttl ${quoted(text)} is not a duration; if it is a deadline, rename the field to expiresAt`,
      )
    const form =
      unit === ''
        ? 'needs a unit, as in 60s, 5m, 12h or 7d (ttlSeconds and ttlMs take bare numbers)'
        : 'needs a positive number, or -1 for no expiry'
    throw new InvalidEntryError(
      `${field} ${quoted(text)} ${form}; the maximum is ${limits.ttlMs / 86_400_000} days`,
    )
  }
}

/**
 * Converts an interval, or a bare number in `unit`, to ms. Returns null for other text. The result may be fractional, because databases
 * have microsecond precision.
 */
function parseMilliseconds(text: string, unit: string): number | null {
  // Drop a space used as thousands separator: French spreadsheets write a day as 86 400 seconds.
  const number = text.replace(' ', '')
  if (unit !== '' && /^\d+(?:\.\d+)?$/.test(number)) return Number(number) * (unit === 's' ? 1_000 : 1)
  const interval = INTERVAL.exec(text)
  if (interval === null) return null
  const [, days = 0, hours = 0, minutes = 0, seconds = 0] = interval
  return (((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000
}

/**
 * Timestamps below this threshold are read as seconds, and others as ms. The threshold falls in the year 1973 if read as ms, and in the
 * year 5138 if read as seconds.
 */
const DEADLINE_MS_MIN = 1e11
/**
 * The year 2001 in Unix seconds. A smaller number is rejected, because it is probably a TTL in the wrong column and its entry would be
 * skipped as expired.
 */
const DEADLINE_SECONDS_MIN = 1e9
const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|[+-][\d:]+)?)?$/

function parseDeadline(text: string, timeZone: TimeZone | undefined): number {
  const number = /^\d{1,15}(?:\.\d+)?$/.test(text) ? Number(text) : 0
  if (number >= DEADLINE_SECONDS_MIN) return Math.round(number < DEADLINE_MS_MIN ? number * 1_000 : number)
  const [, day = '', time = '00:00', zone] = TIME.exec(text) ?? []
  const local = Date.parse(`${day}T${time}Z`)
  const offset = zone === undefined ? undefined : parseUtcOffset(zone)
  // Check the day explicitly, because `Date.parse` rolls 30 February over into March.
  if (Number.isNaN(local) || !new Date(day).toISOString().startsWith(day) || offset === null)
    throw new InvalidEntryError(
      `expiresAt ${quoted(text)} is neither seconds or milliseconds since 1970 nor a time such as 2030-01-31T12:00:00Z`,
    )
  if (offset !== undefined) return local - offset
  if (timeZone === undefined)
    throw new AmbiguousEntryError(
      `expiresAt ${quoted(text)} has no time zone`,
      'add an option such as --time-zone UTC',
    )
  const [deadline, other] = utcTimesOf(local, timeZone)
  if (deadline !== undefined && other === undefined) return deadline
  throw new InvalidEntryError(
    `expiresAt ${quoted(text)} ${deadline === undefined ? 'does not exist' : 'occurs twice'} in this time zone because of a clock change: include the UTC offset`,
  )
}
