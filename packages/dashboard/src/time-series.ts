// Time series of the last few minutes. The browser stores the history, so it costs the cluster nothing.
import type { CacheCounts } from '@quorate/inspection/browser'
import { type Annotation, annotationsBetween } from './annotations.ts'
import type { NodeOverview, ClusterOverview } from './overview.ts'

/** Five minutes of history at one sample per second. */
export const SAMPLES_MAX = 300
/** With more nodes than this, a chart shows only the highest, median and lowest values. */
export const LINES_MAX = 8

export interface OverviewSample {
  /** Unix time in seconds, from the browser's clock. */
  readonly at: number
  readonly picture: ClusterOverview
  /** What happened since the previous sample. */
  readonly annotations?: readonly Annotation[]
}

export interface ChartLine {
  readonly name: string
  /** One value per sample, or null if the value is missing. */
  readonly values: readonly (number | null)[]
  readonly isLimit?: boolean
}

/** Only the newest sample keeps its shards, because no chart needs them and a large cluster has thousands of copies. */
export function appendSample(
  samples: readonly OverviewSample[],
  next: OverviewSample,
): readonly OverviewSample[] {
  const last = samples.at(-1)
  if (last === undefined) return [next]
  return [
    ...samples.slice(1 - SAMPLES_MAX, -1),
    { ...last, picture: { ...last.picture, placement: [] } },
    { ...next, annotations: annotationsBetween(last.picture, next.picture) },
  ]
}

/** Returns one line per node, or three summary lines if there are more than `LINES_MAX` nodes. All charts use the same rule. */
export function linesOf(
  samples: readonly OverviewSample[],
  valueOf: (node: NodeOverview) => number | null,
): readonly ChartLine[] {
  const names = (samples.at(-1)?.picture.nodes ?? []).map(({ name }) => name)
  if (names.length > LINES_MAX) return extremesOf(samples, valueOf)
  return names.map((name) => ({
    name,
    values: samples.map(({ picture }) => {
      const node = picture.nodes.find((one) => one.name === name)
      return node === undefined ? null : valueOf(node)
    }),
  }))
}

function extremesOf(
  samples: readonly OverviewSample[],
  valueOf: (node: NodeOverview) => number | null,
): readonly ChartLine[] {
  const sorted = samples.map(({ picture }) =>
    picture.nodes
      .map(valueOf)
      .filter((value) => value !== null)
      .toSorted((one, other) => one - other),
  )
  return [
    { name: 'highest', values: sorted.map((values) => values.at(-1) ?? null) },
    { name: 'median', values: sorted.map((values) => values[Math.floor(values.length / 2)] ?? null) },
    { name: 'lowest', values: sorted.map((values) => values[0] ?? null) },
  ]
}

/** Returns a function that gives the sum of these counts per second. */
export const rateOf =
  (...kinds: readonly (keyof CacheCounts | 'reads' | 'writes')[]) =>
  ({ activity }: ClusterOverview): number | null =>
    activity && kinds.reduce((sum, kind) => sum + activity[kind], 0) / activity.seconds

type Reads = Pick<CacheCounts, 'hits' | 'misses'>

export function hitRateOf(reads: Reads): number | null {
  const hits = Math.max(0, reads.hits)
  const misses = Math.max(0, reads.misses)
  return hits + misses === 0 ? null : hits / (hits + misses)
}

/** Sums the reads of the last minute. */
export function recentReads(samples: readonly OverviewSample[]): Reads {
  const since = (samples.at(-1)?.at ?? 0) - 60
  const sum = (kind: keyof Reads): number =>
    samples.reduce((total, { at, picture }) => total + (at > since ? (picture.activity?.[kind] ?? 0) : 0), 0)
  return { hits: sum('hits'), misses: sum('misses') }
}
