// The hit rate that the dashboard shows (docs/operations/monitoring.md, "The four numbers").
import type { CacheCounts } from './cache-counts.ts'

/** Returns null if there were no reads. */
export function hitRateOf(reads: Pick<CacheCounts, 'hits' | 'misses'>): number | null {
  const hits = Math.max(0, reads.hits)
  const misses = Math.max(0, reads.misses)
  return hits + misses === 0 ? null : hits / (hits + misses)
}
