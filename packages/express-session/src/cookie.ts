// Derives a session's lifetime from its cookie, which is either an instance of express-session's class or plain data loaded from the store.
import { isDeepStrictEqual, types } from 'node:util'

/** The cookie fields that this store uses, independent of the framework. */
export interface SessionCookie {
  /** A date, or text if it comes from JSON. */
  readonly expires?: unknown
  /** A getter on express-session's cookie class; absent in data loaded from the store. */
  readonly maxAge?: unknown
  readonly originalMaxAge?: unknown
}

/**
 * Ages that differ by less than this many ms are treated as equal, because express-session recomputes the age from the clock and it can
 * drift.
 */
const SAME_AGE_MS = 1_000

/** Returns when the session expires, in ms on this machine's clock; undefined if the cookie has no expiry. */
export function expiresAtOf({ expires }: SessionCookie): number | undefined {
  return types.isDate(expires) || typeof expires === 'string'
    ? numberOf(new Date(expires).valueOf())
    : undefined
}

/** Returns the session's lifetime after each use, in ms; undefined if the cookie has no max age. */
export function maxAgeOf({ originalMaxAge, maxAge }: SessionCookie): number | undefined {
  return numberOf(originalMaxAge) ?? numberOf(maxAge)
}

/** Returns the session's remaining time in ms, which is 0 or less if it has expired; undefined if the cookie sets no lifetime. */
export function remainingMsOf(cookie: SessionCookie): number | undefined {
  const end = expiresAtOf(cookie)
  return end === undefined ? maxAgeOf(cookie) : end - Date.now()
}

/** Whether two cookies are equal apart from their expiry time. */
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

/** Returns a plain JSON copy of the cookie, as it would be stored. */
export function asStored(cookie: SessionCookie): SessionCookie {
  return JSON.parse(JSON.stringify(cookie)) as SessionCookie
}

function numberOf(value: unknown): number | undefined {
  return typeof value === 'number' && !Number.isNaN(value) ? value : undefined
}
