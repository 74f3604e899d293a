// Turns times to live as programs compute them into those that the cluster takes.

const TEN_YEARS_MS = 3_650 * 86_400_000

/**
 * Returns the time to live for the cluster, ms from 1 to ten years; undefined for no end; 0 if it is over already. As in Keyv's own
 * store, a ttl of 0 and one that is no number mean no end.
 */
export function normalizeTtl(ttl: unknown): number | undefined {
  const ms = Number(ttl ?? 0)
  if (ms === 0 || Number.isNaN(ms) || ms > TEN_YEARS_MS) return undefined
  return Math.max(0, Math.ceil(ms))
}
