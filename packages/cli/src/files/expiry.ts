// Reads deadlines and times to live as programs, Redis and SQL databases write them (docs/operations/files.md, "Deadlines").
import { limits } from '@quorate/protocol'
import { parseTtl } from '../arguments.ts'
import { type FileEntry, quoted, InvalidEntryError } from './entry.ts'
import { type Field, type RawFields, isMissing, textOf } from './fields.ts'
import { parseUtcOffset, type TimeZone, utcTimesOf } from './time-zone.ts'

/** Redis answers -1 for a key that never expires, and PostgreSQL has the time `infinity`. */
const NEVER = /^(?:-1|infinity)$/i
/** Redis answers -2 for a key that has gone meanwhile. */
const GONE = /^(?:-2|-infinity)$/i

/** The fields that end an entry, the strongest first, with the unit of a bare number. */
const units = { expiresAt: '', ttlMs: 'ms', ttlSeconds: 's', ttl: '' } as const
const expiryFields = Object.keys(units) as (keyof typeof units)[]

/** Returns when the entry ends. A program that saves the client's entries writes both `expiresAt` and `ttl`. @throws UnfitError */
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

/** An interval of PostgreSQL, or a TIME of MySQL: `3 days`, `1 day 02:00:00`, `26:00:00.5`. Months have no fixed length. */
const INTERVAL = /^(?:(\d+) days? ?)?(?:(\d+):([0-5]\d):([0-5]\d(?:\.\d+)?))?$/

function parseTtlField(field: Field, text: string, unit: string): number {
  try {
    const ms = parseMilliseconds(text, unit)
    return parseTtl(ms === null ? text.replace(' ', '') : `${Math.round(ms)}ms`)
  } catch {
    const form =
      unit === ''
        ? 'needs a unit, as in 60s, 5m, 12h or 7d (ttlSeconds and ttlMs take bare numbers)'
        : 'needs a positive number, or -1 for no expiry'
    throw new InvalidEntryError(
      `${field} ${quoted(text)} ${form}; the maximum is ${limits.ttlMs / 86_400_000} days`,
    )
  }
}

/** Returns the length of an interval, or of a bare number in this unit; null for any other text. Databases count microseconds. */
function parseMilliseconds(text: string, unit: string): number | null {
  // French spreadsheets write a day as 86 400 seconds.
  const number = text.replace(' ', '')
  if (unit !== '' && /^\d+(?:\.\d+)?$/.test(number)) return Number(number) * (unit === 's' ? 1_000 : 1)
  const interval = INTERVAL.exec(text)
  if (interval === null) return null
  const [, days = 0, hours = 0, minutes = 0, seconds = 0] = interval
  return (((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000
}

/** 1973 in ms, and the year 5138 in seconds. A smaller number counts seconds. */
const DEADLINE_MS_MIN = 1e11
/** 2001 in seconds. A smaller number is probably a time to live in the wrong column, and its entry would be skipped as expired. */
const DEADLINE_SECONDS_MIN = 1e9
const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|[+-][\d:]+)?)?$/

function parseDeadline(text: string, timeZone: TimeZone | undefined): number {
  const number = /^\d{1,15}(?:\.\d+)?$/.test(text) ? Number(text) : 0
  if (number >= DEADLINE_SECONDS_MIN) return Math.round(number < DEADLINE_MS_MIN ? number * 1_000 : number)
  const [, day = '', time = '00:00', zone] = TIME.exec(text) ?? []
  const local = Date.parse(`${day}T${time}Z`)
  const offset = zone === undefined ? undefined : parseUtcOffset(zone)
  // `Date.parse` takes 30 February for a day in March.
  if (Number.isNaN(local) || !new Date(day).toISOString().startsWith(day) || offset === null)
    throw new InvalidEntryError(
      `expiresAt ${quoted(text)} is neither seconds or milliseconds since 1970 nor a time such as 2030-01-31T12:00:00Z`,
    )
  if (offset !== undefined) return local - offset
  if (timeZone === undefined)
    throw new InvalidEntryError(
      `expiresAt ${quoted(text)} has no time zone: add an option such as --time-zone UTC`,
    )
  const [deadline, other] = utcTimesOf(local, timeZone)
  if (deadline !== undefined && other === undefined) return deadline
  throw new InvalidEntryError(
    `expiresAt ${quoted(text)} ${deadline === undefined ? 'does not exist' : 'occurs twice'} in this time zone because of a clock change: include the UTC offset`,
  )
}
