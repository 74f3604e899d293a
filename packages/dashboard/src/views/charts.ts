// The charts of the whole cache, and those of each node.
import { humanBytes, totalSize } from '@quorate/inspection/browser'
import { formatCount, milliseconds, percent, timeOfDay } from '../format.ts'
import { html, type Markup } from '../html.ts'
import type { ClusterOverview, NodeOverview } from '../overview.ts'
import { hitRateOf, type ChartLine, linesOf, rateOf, type OverviewSample } from '../time-series.ts'
import { Chart, type ChartProps } from './chart.ts'
import { literal } from './parts.ts'

const ANNOTATIONS_SHOWN = 5

export function cacheCharts(samples: readonly OverviewSample[]): Markup {
  const line = (
    name: string,
    valueOf: (picture: ClusterOverview) => number | null | undefined,
  ): ChartLine => ({
    name,
    values: samples.map(({ picture }) => valueOf(picture) ?? null),
  })
  const latest = samples.at(-1)?.picture.totals
  const { bytes: used = 0, maxBytes = 0 } = latest == null ? {} : totalSize(latest)
  // Draw the limit only when usage is near enough, because a much higher limit would flatten the curve.
  const limit =
    maxBytes > 0 && used > maxBytes / 4
      ? [{ ...line('limit', ({ totals }) => totals && totalSize(totals).maxBytes), isLimit: true }]
      : []
  return chartGrid('All nodes', samples, [
    {
      title: 'Ops/s',
      textOf: formatCount,
      lines: [
        line('reads', rateOf('reads')),
        line('writes', rateOf('writes')),
        line('near', rateOf('nearHits')),
      ],
    },
    {
      title: 'Hit rate',
      textOf: percent,
      lines: [line('hits', ({ activity }) => activity && hitRateOf(activity))],
    },
    {
      title: 'Latency',
      textOf: milliseconds,
      lines: [line('p50', ({ activity }) => activity?.p50Ms), line('p99', ({ activity }) => activity?.p99Ms)],
    },
    { title: 'Keys', textOf: formatCount, lines: [line('keys', ({ totals }) => totals?.keys)] },
    {
      title: 'Size',
      textOf: humanBytes,
      lines: [line('used', ({ totals }) => totals && totalSize(totals).bytes), ...limit],
    },
    {
      title: 'Removals/s',
      textOf: formatCount,
      lines: [line('expired', rateOf('expiries')), line('evicted', rateOf('evictions'))],
    },
  ])
}

export function nodeCharts(samples: readonly OverviewSample[]): Markup {
  const lines = (valueOf: (node: NodeOverview) => number | null): readonly ChartLine[] =>
    linesOf(samples, valueOf)
  return chartGrid('By node', samples, [
    { title: 'Reads/s', textOf: formatCount, lines: lines((node) => node.readsPerSecond) },
    { title: 'Writes/s', textOf: formatCount, lines: lines((node) => node.writesPerSecond) },
    { title: 'Mean latency', textOf: milliseconds, lines: lines((node) => node.requestMs) },
    { title: 'Event loop utilization', textOf: percent, lines: lines((node) => node.busy) },
    { title: 'Disk write latency', textOf: milliseconds, lines: lines((node) => node.diskMs) },
    { title: 'Memory', textOf: humanBytes, lines: lines((node) => node.memoryBytes) },
  ])
}

function chartGrid(
  title: string,
  samples: readonly OverviewSample[],
  charts: readonly Omit<ChartProps, 'samples'>[],
): Markup {
  const marks = samples
    .flatMap(({ at, annotations = [] }) => annotations.map((one) => ({ at, ...one })))
    .slice(-ANNOTATIONS_SHOWN)
  return html`<div class="caption">
      <h2>${`${title}, since ${timeOfDay(samples[0]?.at ?? 0)}`}</h2>
      <ul class="legend annotations" aria-label="Marks in the charts">
        ${marks.map(({ at, kind, text }) => html`<li><i style=${{ background: `var(--${kind})` }}></i>${timeOfDay(at)}<b>${literal(text)}</b></li>`)}
      </ul>
    </div>
    <div class="charts">
      ${charts.map((chart) => html`<${Chart} key=${chart.title} samples=${samples} ...${chart} />`)}
    </div>`
}
