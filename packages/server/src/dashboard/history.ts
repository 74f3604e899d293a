// Turns the nodes' histories into the dashboard's rates and charts. Nothing here depends on when, or how often, a viewer has asked.
import type { ChartLine, ClusterHistory, NodeFigures, Series } from '@quorate/dashboard'
import { type CacheActivity, hitRateOf, sum } from '@quorate/inspection'
import { cacheActivity, isActivityKnown, nodeFigures } from './activity.ts'
import { annotationsOf, hasMove } from './annotations.ts'
import { type ClusterSecond, clusterSeconds, runsOf } from './cluster-seconds.ts'
import type { NamedHistory } from './node-histories.ts'

/** With more nodes than this, a chart shows only the highest, median and lowest values. */
const LINES_MAX = 8
/** The period of the hit rate. */
const RECENT_SECONDS = 60

export interface MergedHistory {
  readonly history: ClusterHistory
  /** The last second of the charts. */
  readonly activity: CacheActivity | null
  readonly figuresOf: (node: string) => NodeFigures
}

/** `current` has an item for each node of the cluster, and `ended` the histories of runs that have ended. */
export function mergeHistories(
  current: readonly NamedHistory[],
  ended: readonly NamedHistory[] = [],
): MergedHistory {
  const seconds = clusterSeconds(current, ended)
  const boundsMs = runsOf(current)[0]?.history.boundsMs ?? []
  const activities = seconds.map((second) => cacheActivity(second, boundsMs))
  const names = current.map(({ node }) => node)
  return {
    history: {
      times: seconds.map(({ at }) => at),
      cache: cacheSeries(seconds, activities),
      nodes: nodeLines(seconds, names),
      isMoving: seconds.map((one) => hasMove(one, 'movesReplicas') || hasMove(one, 'movesSlots')),
      annotations: annotationsOf(seconds),
      recentReads: recentReads(seconds),
      missing: names.flatMap((node) => missingOf(node, seconds)),
    },
    activity: activities.at(-1) ?? null,
    figuresOf: (node) => nodeFigures(seconds.at(-1)?.samples.get(node)),
  }
}

function cacheSeries(
  seconds: readonly ClusterSecond[],
  activities: readonly (CacheActivity | null)[],
): ClusterHistory['cache'] {
  const series = (field: keyof CacheActivity): Series => activities.map((one) => rounded(one?.[field]))
  const content = (field: 'keys' | 'bytes'): Series =>
    seconds.map(({ samples, hasAllLeaders }) =>
      hasAllLeaders ? sum([...samples.values()].map((sample) => sample[field])) : null,
    )
  return {
    reads: series('reads'),
    writes: series('writes'),
    nearHits: series('nearHits'),
    hitRate: activities.map((one) => rounded(one && hitRateOf(one))),
    p50Ms: series('p50Ms'),
    p99Ms: series('p99Ms'),
    evictions: series('evictions'),
    expiries: series('expiries'),
    keys: content('keys'),
    bytes: content('bytes'),
  }
}

function nodeLines(seconds: readonly ClusterSecond[], names: readonly string[]): ClusterHistory['nodes'] {
  const rates = seconds.map(({ samples }) => names.map((name) => nodeFigures(samples.get(name))))
  const lines = (field: keyof NodeFigures): ChartLine[] => {
    if (names.length <= LINES_MAX)
      return names.map((name, at) => ({ name, values: rates.map((all) => rounded(all[at]?.[field])) }))
    const sorted = rates.map((all) =>
      Float64Array.from(all.map((one) => one[field]).filter((value) => value !== null)).toSorted(),
    )
    return [
      { name: 'highest', values: sorted.map((values) => rounded(values.at(-1))) },
      { name: 'median', values: sorted.map((values) => rounded(values[Math.floor(values.length / 2)])) },
      { name: 'lowest', values: sorted.map((values) => rounded(values[0])) },
    ]
  }
  return {
    readsPerSecond: lines('readsPerSecond'),
    writesPerSecond: lines('writesPerSecond'),
    requestMs: lines('requestMs'),
    busy: lines('busy'),
    diskMs: lines('diskMs'),
    memoryBytes: lines('memoryBytes'),
  }
}

/** Adds up the reads of the last minute, or of the seconds since the activity was last unknown. */
function recentReads(seconds: readonly ClusterSecond[]): ClusterHistory['recentReads'] {
  const recent = seconds.slice(-RECENT_SECONDS)
  const known = recent.slice(recent.findLastIndex((second) => !isActivityKnown(second)) + 1)
  if (known.length === 0) return null
  const samples = known.flatMap((second) => [...second.samples.values()])
  const total = (field: 'hits' | 'misses'): number => Math.round(sum(samples.map((sample) => sample[field])))
  return { seconds: known.length, hits: total('hits'), misses: total('misses') }
}

function missingOf(node: string, all: readonly ClusterSecond[]): ClusterHistory['missing'] {
  const seconds = all.filter(
    ({ samples, down, isComplete }) => !isComplete && !samples.has(node) && !down.includes(node),
  ).length
  return seconds === 0 ? [] : [{ node, seconds }]
}

/** Drops the digits that the page never shows, which would make up most of the overview. */
const rounded = (value: number | null | undefined): number | null =>
  value == null ? null : value >= 1000 ? Math.round(value) : Number(value.toPrecision(4))
