// Decides when a cache has reached its steady state, in which it loses keys as fast as it gets them. A cache spends its life in that state,
// and is slower there than while it grows.
//
// Rows 37, 15 and 4 expire keys after 20, 30 and 60 s. Rows 12 and 13 are full after about two minutes, row 50 after about 600 s, and row
// 52 after about 2,000 s. Row 8 gets no new keys. etcd evicts nothing, so it waits 300 s for the expiry in rows 12 and 13. With
// `--short-ttl`, as many keys expire in a second, but the cache holds fewer.
import { preloadedKeysOf, type Workload } from '../../load/workloads.ts'
import { ENTRY_BYTES } from '../../sizing/metrics.ts'

/** A `constant` cache gets no new keys. A cache counts as `growing` if the run did not wait for its steady state. */
export type CacheState = 'full' | 'expiring' | 'constant' | 'growing'

/** Returns when the cache is full or keys begin to expire, if the servers keep up with the load. */
export function secondsUntilSteady(workload: Workload, maxBytes: number): number {
  const { keyBytes, valueBytes, perSecond, newKeyShare, ttlSeconds } = workload
  const freeEntries = maxBytes / (keyBytes + valueBytes + ENTRY_BYTES) - preloadedKeysOf(workload)
  return newKeyShare === 0 ? 0 : Math.min(ttlSeconds, freeEntries / (perSecond * newKeyShare))
}

/**
 * Returns the state after `seconds` of load, or null while a run that `waits` has to go on waiting. Only an eviction proves that the cache
 * is full, because servers that fall behind fill it later than predicted.
 */
export function cacheStateOf(
  { newKeyShare, ttlSeconds }: Workload,
  seconds: number,
  evictions: number,
  waits: boolean,
): { state: CacheState; sinceSeconds: number } | null {
  if (newKeyShare === 0) return { state: 'constant', sinceSeconds: 0 }
  if (seconds >= ttlSeconds) return { state: 'expiring', sinceSeconds: ttlSeconds }
  if (evictions > 0) return { state: 'full', sinceSeconds: Math.round(seconds) }
  return waits ? null : { state: 'growing', sinceSeconds: 0 }
}
