// Random plans for the calls of the fill workload: loaders that fail, hang or outlive their lease, mixed with deletes and other writes.
import type { SeededRandom } from '../seeded-random.ts'

const TTL_MS_MAX = 3_000
const STALE_MS = 1_000
const TIMEOUT_MS = [1_000, 3_000] as const
/** The shortest lease expires before its loader starts, and the longest outlasts an election. */
const LEASE_MS = [30, 1_500] as const

export interface LoaderPlan {
  readonly ends: 'value' | 'nothing' | 'error' | 'never'
  readonly afterMs: number
}

/** Each value is a unique integer, so a read identifies the write that produced it. */
export type FillPlan = { readonly key: string } & (
  | { readonly f: 'get' | 'del' }
  | { readonly f: 'set'; readonly value: number; readonly ttl: number | undefined }
  | {
      readonly f: 'fill'
      readonly value: number
      readonly ttl: number | undefined
      readonly staleWhileRevalidate: number
      readonly lease: number
      readonly timeout: number
      readonly loader: LoaderPlan
    }
)

/**
 * Returns the stale window of all callers of a key. A caller with a shorter window would release and read leases side by side, which a
 * `FillCall` cannot record. The `loads` workload has such callers.
 */
export const staleMsOf = (key: string): number => (/[13579]$/.test(key) ? STALE_MS : 0)

export function drawFill(key: string, value: number, random: SeededRandom): FillPlan {
  const kind = random.next()
  if (kind < 0.1) return { f: 'get', key }
  if (kind < 0.2) return { f: 'del', key }
  const staleWhileRevalidate = staleMsOf(key)
  const ttl = random.chance(0.7) || staleWhileRevalidate > 0 ? random.wholeBetween(1, TTL_MS_MAX) : undefined
  if (kind < 0.25) return { f: 'set', key, value, ttl }
  const lease = random.wholeBetween(...LEASE_MS)
  const timeout = random.between(...TIMEOUT_MS)
  const loader = loaderWithin(lease, random)
  return { f: 'fill', key, value, ttl, staleWhileRevalidate, lease, timeout, loader }
}

/** Most loaders finish well within their lease. The others fail, hang, or take so long that the next caller acquires the lease. */
function loaderWithin(lease: number, random: SeededRandom): LoaderPlan {
  const afterMs = lease * (random.chance(0.7) ? random.between(0, 0.5) : random.between(0.5, 3))
  const kind = random.next()
  return { ends: kind < 0.7 ? 'value' : kind < 0.8 ? 'nothing' : kind < 0.93 ? 'error' : 'never', afterMs }
}
