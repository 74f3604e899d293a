// Converts the TTLs that applications compute into TTLs that the cluster accepts.

const TEN_YEARS_MS = 3_650 * 86_400_000

/**
 * Returns the TTL for the cluster, between 1 ms and ten years. Returns undefined for no expiry, and 0 if the value has already expired. As
 * in Keyv's own store, a `ttl` that is 0 or not a number means no expiry.
 */
export function normalizeTtl(ttl: unknown): number | undefined {
  const ms = Number(ttl ?? 0)
  if (ms === 0 || Number.isNaN(ms) || ms > TEN_YEARS_MS) return undefined
  return Math.max(0, Math.ceil(ms))
}
