// Computes what the whole cache, and each node, did in one second.
//
// A client reports its near cache's hits with its next renewal or request, so the last hits before it closes are not counted.
import type { NodeFigures } from '@quorate/dashboard'
import { type CacheActivity, sum } from '@quorate/inspection'
import type { HistorySample } from '@quorate/protocol'
import type { ClusterSecond } from './cluster-seconds.ts'

type Counter = Exclude<keyof CacheActivity, 'p50Ms' | 'p99Ms'>

/** Leaders answer all requests but stale reads, so the activity is known without the sample of a node that led nothing. */
export const isActivityKnown = ({ isComplete, hasAllLeaders }: ClusterSecond): boolean =>
  isComplete || hasAllLeaders

/** Returns null if the activity is unknown. */
export function cacheActivity(second: ClusterSecond, boundsMs: readonly number[]): CacheActivity | null {
  if (!isActivityKnown(second)) return null
  const samples = [...second.samples.values()]
  const rate = (counter: Counter): number => sum(samples.map((sample) => perSecond(sample, counter)))
  const counts = Array.from({ length: boundsMs.length + 1 }, (_, at) =>
    sum(samples.map(({ durations }) => durations[at])),
  )
  return {
    reads: rate('reads'),
    writes: rate('writes'),
    hits: rate('hits'),
    nearHits: rate('nearHits'),
    misses: rate('misses'),
    evictions: rate('evictions'),
    expiries: rate('expiries'),
    p50Ms: quantile(0.5, counts, boundsMs),
    p99Ms: quantile(0.99, counts, boundsMs),
  }
}

export const unknownFigures: NodeFigures = {
  readsPerSecond: null,
  writesPerSecond: null,
  requestMs: null,
  busy: null,
  diskMs: null,
  memoryBytes: null,
}

export function nodeFigures(sample: HistorySample | undefined): NodeFigures {
  if (sample === undefined) return unknownFigures
  const { ms, durations, durationMs, busyMs, diskMs, memoryBytes } = sample
  return {
    readsPerSecond: perSecond(sample, 'reads'),
    writesPerSecond: perSecond(sample, 'writes'),
    requestMs: durations.length === 0 ? null : durationMs / sum(durations),
    busy: busyMs === null ? null : Math.min(1, busyMs / ms),
    diskMs,
    memoryBytes,
  }
}

const perSecond = (sample: HistorySample, counter: Counter): number => (sample[counter] * 1000) / sample.ms

/** Interpolates within a bucket, as Prometheus does. Returns null for an empty histogram. */
function quantile(fraction: number, counts: readonly number[], boundsMs: readonly number[]): number | null {
  let rank = fraction * sum(counts)
  for (const [at, count] of counts.entries()) {
    const lower = boundsMs[at - 1] ?? 0
    if (count > 0 && rank <= count) return lower + ((boundsMs[at] ?? lower) - lower) * (rank / count)
    rank -= count
  }
  return null
}
