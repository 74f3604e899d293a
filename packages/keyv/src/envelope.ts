// Keyv stores with each value when it ends, by the writer's clock. When that is over by the reader's clock, Keyv deletes the key in the
// store, whatever is there by then. But only the cluster's clock says what is over for everybody. So this file hides from Keyv all that it
// would delete, and moves the ends that it sees.
import type { Entry } from '@quorate/client'

/**
 * Keyv counts a ttl from its call, and the cluster from the arrival of the write. If the two ends differ by more than an operation takes,
 * the clocks differ, and then the cluster's clock decides.
 */
const IN_FLIGHT_MS_MAX = 5_000
/** Keyv compares an entry's end with its clock at most this long after it got the entry, ms: it may have to decode a large one first. */
const EXPIRY_CHECK_MARGIN_MS = 100
/** How the text of Keyv's serializers ends, with the end of the value in it. */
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
  // Another serializer wrote this, and the end in it cannot be read here. It should be the cluster's.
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
