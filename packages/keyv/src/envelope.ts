// Keyv stores an expiry time with each value, from the writer's clock. When the reader's clock passes it, Keyv deletes the key, even if it
// has a newer value by then. Only the cluster's clock may decide expiry, so this file hides the entries that Keyv would delete and adjusts
// the expiry times that it sees.
import type { Entry } from '@quorate/client'

/**
 * Keyv counts a ttl from its call, and the cluster from the arrival of the write. If the two ends differ by more than an operation takes,
 * the clocks differ, and then the cluster's clock decides.
 */
const IN_FLIGHT_MS_MAX = 5_000
/** Keyv compares an entry's end with its clock at most this long after it got the entry, ms: it may have to decode a large one first. */
const EXPIRY_CHECK_MARGIN_MS = 100
/** Matches the end of Keyv's serialized text, which holds the expiry time. */
const EXPIRES_SUFFIX = /,"expires":(?<end>\d+(?:\.\d+)?)\}$/
const EXPIRES_SUFFIX_LENGTH_MAX = 64

/** Returns what Keyv may see of an entry; undefined for a miss. */
export function withLocalExpiry({ value, ttl, expiresAt = 0 }: Omit<Entry, 'version'>): unknown {
  if (ttl === undefined) return value
  const now = Date.now()
  if (typeof value !== 'string') {
    if (!hasExpiry(value)) return value
    const end = localExpiry(value.expires, ttl, now)
    return end === undefined ? undefined : { ...value, expires: end }
  }
  const match = value.startsWith('{"value":')
    ? EXPIRES_SUFFIX.exec(value.slice(-EXPIRES_SUFFIX_LENGTH_MAX))
    : null
  // Another serializer wrote this value, so its expiry cannot be read. Assume that it equals the cluster's.
  if (match === null) return expiresAt > now + EXPIRY_CHECK_MARGIN_MS ? value : undefined
  const end = localExpiry(Number(match.groups?.['end']), ttl, now)
  return end === undefined ? undefined : `${value.slice(0, -match[0].length)},"expires":${end}}`
}

/** Returns when a value ends by this process's clock, so that Keyv does not delete it; undefined if it is over. */
function localExpiry(end: number, left: number, now: number): number | undefined {
  if (end > now + EXPIRY_CHECK_MARGIN_MS) return end
  if (now + left - end > IN_FLIGHT_MS_MAX) return now + Math.max(left, EXPIRY_CHECK_MARGIN_MS)
  return end < now ? undefined : now + EXPIRY_CHECK_MARGIN_MS
}

const hasExpiry = (value: unknown): value is { readonly expires: number } =>
  typeof value === 'object' && value !== null && 'expires' in value && typeof value.expires === 'number'
