// Reads from the cookie of a session how long the session lives. The cookie may be an object of express-session's class, or loaded data.
import { isDeepStrictEqual, types } from 'node:util'

/** The fields of any framework's cookie that matter here. */
export interface SessionCookie {
  /** A date, or text if it comes from JSON. */
  readonly expires?: unknown
  /** A getter of express-session's class; loaded data has none. */
  readonly maxAge?: unknown
  readonly originalMaxAge?: unknown
}

/** Ages that differ by less count as the same, ms: express-session computes each from the last one, and the clock may tick meanwhile. */
const SAME_AGE_MS = 1_000

/** Returns when the session ends, ms by this machine's clock; undefined if the cookie does not say. */
export function expiresAtOf({ expires }: SessionCookie): number | undefined {
  return types.isDate(expires) || typeof expires === 'string'
    ? numberOf(new Date(expires).valueOf())
    : undefined
}

/** Returns how long the session lives after each use, ms; undefined if the cookie does not say. */
export function maxAgeOf({ originalMaxAge, maxAge }: SessionCookie): number | undefined {
  return numberOf(originalMaxAge) ?? numberOf(maxAge)
}

/** Returns how long the session has left, ms, 0 or less if it is over; undefined if the cookie does not say. */
export function remainingMsOf(cookie: SessionCookie): number | undefined {
  const end = expiresAtOf(cookie)
  return end === undefined ? maxAgeOf(cookie) : end - Date.now()
}

/** Whether two cookies differ at most in when they end. */
export function isSameCookie(one: SessionCookie, other: SessionCookie): boolean {
  const [age, otherAge] = [maxAgeOf(one), maxAgeOf(other)]
  const isSameAge =
    age === undefined || otherAge === undefined ? age === otherAge : Math.abs(age - otherAge) < SAME_AGE_MS
  return isSameAge && isDeepStrictEqual(settingsOf(one), settingsOf(other))
}

function settingsOf(cookie: SessionCookie): object {
  const { expires: _, originalMaxAge: __, maxAge: ___, ...settings } = asStored(cookie)
  return settings
}

/** Returns a plain copy, as it is stored. */
export function asStored(cookie: SessionCookie): SessionCookie {
  return JSON.parse(JSON.stringify(cookie)) as SessionCookie
}

function numberOf(value: unknown): number | undefined {
  return typeof value === 'number' && !Number.isNaN(value) ? value : undefined
}
