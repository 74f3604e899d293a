// Keyv stores with each value when it ends, by the writer's clock. When that is over by the reader's clock, Keyv deletes the key in the
// store, whatever is there by then. But only the cluster's clock says what is over for everybody. So this file hides from Keyv all that it
// would delete, and moves the ends that it sees.
import type { Entry } from '@quorate/client'

/**
 * Keyv counts a ttl from its call, and the cluster from the arrival of the write. If the two ends differ by more than an operation takes,
 * the clocks differ, and then the cluster's clock decides.
 */
const ON_ITS_WAY_MS = 5_000
/** Keyv compares an entry's end with its clock at most this long after it got the entry, ms: it may have to decode a large one first. */
const EXPIRY_CHECK_MARGIN_MS = 100
/** How the text of Keyv's serializers ends, with the end of the value in it. */
const END = /,"expires":(?<end>\d+(?:\.\d+)?)\}$/
const END_LENGTH_MAX = 64

/** Returns what Keyv may see of an entry; undefined for a miss. */
export function shownNow({ value, ttl, expiresAt = 0 }: Omit<Entry, 'version'>): unknown {
  if (ttl === undefined) return value
  const now = Date.now()
  if (typeof value !== 'string') {
    if (!hasEnd(value)) return value
    const end = endFor(value.expires, ttl, now)
    return end === undefined ? undefined : { ...value, expires: end }
  }
  const match = value.startsWith('{"value":') ? END.exec(value.slice(-END_LENGTH_MAX)) : null
  // Another serializer wrote this, and the end in it cannot be read here. It should be the cluster's.
  if (match === null) return expiresAt > now + EXPIRY_CHECK_MARGIN_MS ? value : undefined
  const end = endFor(Number(match.groups?.['end']), ttl, now)
  return end === undefined ? undefined : `${value.slice(0, -match[0].length)},"expires":${end}}`
}

/** Returns when a value ends by this process's clock, so that Keyv does not delete it; undefined if it is over. */
function endFor(end: number, left: number, now: number): number | undefined {
  if (end > now + EXPIRY_CHECK_MARGIN_MS) return end
  if (now + left - end > ON_ITS_WAY_MS) return now + Math.max(left, EXPIRY_CHECK_MARGIN_MS)
  return end < now ? undefined : now + EXPIRY_CHECK_MARGIN_MS
}

const hasEnd = (value: unknown): value is { readonly expires: number } =>
  typeof value === 'object' && value !== null && 'expires' in value && typeof value.expires === 'number'
