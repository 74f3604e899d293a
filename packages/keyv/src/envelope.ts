// Keyv stores an expiry time with each value, taken from the writer's clock. When that time has passed on a reader's clock, Keyv deletes
// the key from the store, even if it has been overwritten since. Only the cluster's clock may expire a key for all clients, so this file
// hides the values that Keyv would delete and adjusts the expiry times that Keyv sees.
import type { Entry } from '@quorate/client'

/**
 * An upper bound on a write's duration. Keyv starts a TTL at the call and the cluster when the write arrives, so their expiry times can
 * differ by this much. A larger difference means clock skew, and the cluster's time is used.
 */
const IN_FLIGHT_MS_MAX = 5_000
/**
 * The longest expected delay, in ms, between Keyv receiving an entry and checking its expiry. Keyv may have to decode a large value first.
 */
const EXPIRY_CHECK_MARGIN_MS = 100
/** Matches the expiry time at the end of a string produced by Keyv's serializers. */
const EXPIRES_SUFFIX = /,"expires":(?<end>\d+(?:\.\d+)?)\}$/
const EXPIRES_SUFFIX_LENGTH_MAX = 64

/** Returns the entry's value with its expiry time adjusted to the local clock, or undefined if Keyv should see a miss. */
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
  // A custom serializer wrote this value, so its expiry time cannot be parsed. Assume that it equals the cluster's `expiresAt`.
  if (match === null) return expiresAt > now + EXPIRY_CHECK_MARGIN_MS ? value : undefined
  const end = localExpiry(Number(match.groups?.['end']), ttl, now)
  return end === undefined ? undefined : `${value.slice(0, -match[0].length)},"expires":${end}}`
}

/**
 * Returns an expiry time on the local clock that is late enough for Keyv not to delete the value, or undefined if the value has expired.
 */
function localExpiry(end: number, left: number, now: number): number | undefined {
  if (end > now + EXPIRY_CHECK_MARGIN_MS) return end
  if (now + left - end > IN_FLIGHT_MS_MAX) return now + Math.max(left, EXPIRY_CHECK_MARGIN_MS)
  return end < now ? undefined : now + EXPIRY_CHECK_MARGIN_MS
}

const hasExpiry = (value: unknown): value is { readonly expires: number } =>
  typeof value === 'object' && value !== null && 'expires' in value && typeof value.expires === 'number'
