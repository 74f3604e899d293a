// Renders `/metrics`. All values are read at scrape time, so nothing is updated between scrapes.
import type { NodeMeasures, QuorateNode } from '@quorate/node'
import { buildVersion } from '@quorate/runtime'
import { durationBoundsMs, type Durations } from '@quorate/storage'
import { collectDefaultMetrics, Counter, Gauge, type Metric, Registry } from 'prom-client'
import type { MetricDefinition } from './metric-definition.ts'
import { metricDefinitions } from './node-metrics.ts'

export interface Metrics {
  readonly contentType: string
  /** Renders the metrics. Concurrent requests get the same result. */
  render(): Promise<string>
}

type Description = Pick<MetricDefinition, 'name' | 'help' | 'labels'>

interface Histogram extends Description {
  /** The upper bounds of the buckets, which must be a subset of `durationBoundsMs`. */
  readonly boundsMs: readonly number[]
  readonly read: (measures: NodeMeasures) => readonly {
    readonly labels: Readonly<Record<string, string>>
    readonly durations: Durations
  }[]
}

const histograms: readonly Histogram[] = [
  {
    name: 'quorate_log_write_seconds',
    help: 'Duration of a log write including its sync',
    labels: [],
    boundsMs: durationBoundsMs,
    read: ({ log }) => [{ labels: {}, durations: log.durations }],
  },
  {
    name: 'quorate_client_request_seconds',
    help: 'Time from the arrival of a request to its reply, excluding refused requests',
    labels: ['kind'],
    // Use few buckets, because each one is a separate time series per kind and node. The last two bounds are the default and maximum
    // timeouts.
    boundsMs: [0.5, 1, 2.5, 5, 10, 50, 250, 1000, 5000, 60_000],
    read: ({ clients }) =>
      Object.entries(clients.durations).map(([kind, durations]) => ({ labels: { kind }, durations })),
  },
  {
    name: 'quorate_near_wait_seconds',
    help: 'Time that responses waited for near cache invalidations; counts only responses that waited',
    labels: [],
    boundsMs: [0.5, 1, 2.5, 10, 100, 500, 1000],
    read: ({ near }) => [{ labels: {}, durations: near.waits }],
  },
]

const ready: Description = { name: 'quorate_ready', help: '1 while every check of /readyz is ok', labels: [] }

const buildInfo: Description = {
  name: 'quorate_build_info',
  help: 'Always 1; the version label gives the release and its commit',
  labels: ['version', 'nodejs'],
}

/** All metrics that a node exposes, apart from prom-client's default process metrics. */
export const metricDescriptions: readonly (Description & { readonly type: string })[] = [
  { ...ready, type: 'gauge' },
  { ...buildInfo, type: 'gauge' },
  ...metricDefinitions,
  ...histograms.map((histogram) => ({ ...histogram, type: 'histogram' })),
]

export function createMetrics(node: Pick<QuorateNode, 'measures' | 'readiness'>, name: string): Metrics {
  const registry = new Registry()
  registry.setDefaultLabels({ node: name })
  collectDefaultMetrics({ register: registry, prefix: 'quorate_' })
  // A snapshot shared by all metrics of one scrape. It is null between scrapes.
  let measures: NodeMeasures | null = null
  const current = (): NodeMeasures | null => measures
  for (const definition of metricDefinitions) register(registry, definition, current)
  for (const metric of [
    readinessGauge(node),
    ...histograms.map((one) => histogramMetric(one, current)),
    buildGauge(),
  ])
    registry.registerMetric(metric)
  let rendering: Promise<string> | null = null
  return {
    contentType: registry.contentType,
    render: () => {
      if (rendering !== null) return rendering
      measures = node.measures()
      rendering = registry.metrics().finally(() => {
        rendering = null
        measures = null
      })
      return rendering
    },
  }
}

function register(
  registry: Registry,
  { name, help, type, labels, read }: MetricDefinition,
  current: () => NodeMeasures | null,
): void {
  const common = { name, help, labelNames: [...labels], registers: [] }
  const samples = () => {
    const measures = current()
    return measures === null ? [] : read(measures)
  }
  // Reset before collecting. Otherwise a shard that has moved away or changed its role would keep a stale series.
  const metric =
    type === 'gauge'
      ? new Gauge({
          ...common,
          collect() {
            this.reset()
            for (const sample of samples()) this.set(sample.labels, sample.value)
          },
        })
      : new Counter({
          ...common,
          collect() {
            this.reset()
            for (const sample of samples()) this.inc(sample.labels, sample.value)
          },
        })
  registry.registerMetric(metric)
}

function readinessGauge(node: Pick<QuorateNode, 'readiness'>): Gauge {
  return new Gauge({
    name: ready.name,
    help: ready.help,
    registers: [],
    collect() {
      this.set(node.readiness().every(({ ok }) => ok) ? 1 : 0)
    },
  })
}

function buildGauge(): Gauge {
  const { name, help, labels } = buildInfo
  const gauge = new Gauge({ name, help, labelNames: labels, registers: [] })
  gauge.set({ version: buildVersion, nodejs: process.version }, 1)
  return gauge
}

/** Builds a histogram from the node's own bucket totals, because prom-client's histogram would have to observe every duration. */
function histogramMetric(histogram: Histogram, current: () => NodeMeasures | null): Metric {
  const { name, help } = histogram
  const metric = {
    name,
    help,
    type: 'histogram',
    aggregator: 'sum',
    get: () => {
      const measures = current()
      return Promise.resolve({ ...metric, values: measures === null ? [] : valuesOf(histogram, measures) })
    },
  }
  return metric as unknown as Metric
}

function valuesOf(
  { name, boundsMs, read }: Histogram,
  measures: NodeMeasures,
): { metricName: string; labels: Record<string, string>; value: number }[] {
  return read(measures).flatMap(({ labels, durations: { counts, sumMs } }) => {
    const upTo = (boundMs: number): number =>
      counts.reduce(
        (sum, count, index) => ((durationBoundsMs[index] ?? Infinity) <= boundMs ? sum + count : sum),
        0,
      )
    return [
      ...[...boundsMs, Infinity].map((bound) => ({
        metricName: `${name}_bucket`,
        labels: { ...labels, le: bound === Infinity ? '+Inf' : String(bound / 1000) },
        value: upTo(bound),
      })),
      { metricName: `${name}_sum`, labels: { ...labels }, value: sumMs / 1000 },
      { metricName: `${name}_count`, labels: { ...labels }, value: upTo(Infinity) },
    ]
  })
}
