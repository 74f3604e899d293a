// The charts of the whole cache, and those of each node.
import { humanBytes, totalSize } from '@quorate/inspection/browser'
import { describeMissingHistory, formatCount, milliseconds, percent, timeOfDay } from '../format.ts'
import type { CacheMeasure, ChartLine, ClusterHistory } from '../history.ts'
import { html, type Markup } from '../html.ts'
import type { ClusterOverview } from '../overview.ts'
import { Chart, type ChartProps } from './chart.ts'
import { literal, missingNote } from './parts.ts'

const ANNOTATIONS_SHOWN = 5

export function cacheCharts({ history, totals }: ClusterOverview): Markup {
  const line = (name: string, measure: CacheMeasure): ChartLine => ({ name, values: history.cache[measure] })
  const { bytes: used = 0, maxBytes = 0 } = totals === null ? {} : totalSize(totals)
  // Draw the limit only when usage is near enough, because a much higher limit would flatten the curve.
  const limit =
    maxBytes !== null && maxBytes > 0 && used > maxBytes / 4
      ? [{ name: 'limit', values: history.times.map(() => maxBytes), isLimit: true }]
      : []
  return chartGrid('All nodes', history, [
    {
      title: 'Ops/s',
      textOf: formatCount,
      lines: [line('reads', 'reads'), line('writes', 'writes'), line('near', 'nearHits')],
    },
    { title: 'Hit rate', textOf: percent, lines: [line('hits', 'hitRate')] },
    { title: 'Latency', textOf: milliseconds, lines: [line('p50', 'p50Ms'), line('p99', 'p99Ms')] },
    { title: 'Keys', textOf: formatCount, lines: [line('keys', 'keys')] },
    { title: 'Size', textOf: humanBytes, lines: [line('used', 'bytes'), ...limit] },
    {
      title: 'Removals/s',
      textOf: formatCount,
      lines: [line('expired', 'expiries'), line('evicted', 'evictions')],
    },
  ])
}

export function nodeCharts(history: ClusterHistory): Markup {
  const { nodes } = history
  return chartGrid('By node', history, [
    { title: 'Reads/s', textOf: formatCount, lines: nodes.readsPerSecond },
    { title: 'Writes/s', textOf: formatCount, lines: nodes.writesPerSecond },
    { title: 'Mean latency', textOf: milliseconds, lines: nodes.requestMs },
    { title: 'Event loop utilization', textOf: percent, lines: nodes.busy },
    { title: 'Disk write latency', textOf: milliseconds, lines: nodes.diskMs },
    { title: 'Memory', textOf: humanBytes, lines: nodes.memoryBytes },
  ])
}

function chartGrid(
  title: string,
  history: ClusterHistory,
  charts: readonly Omit<ChartProps, 'history'>[],
): Markup {
  const [since] = history.times
  const note = missingNote(describeMissingHistory(history))
  if (since === undefined)
    return html`<div class="caption">
        <h2>${`${title}: no charts, because no node has reported a history`}</h2>
      </div>
      ${note}`
  const marks = history.annotations.slice(-ANNOTATIONS_SHOWN)
  return html`<div class="caption">
      <h2>${`${title}, since ${timeOfDay(since)}`}</h2>
      <ul class="legend annotations" aria-label="Marks in the charts">
        ${marks.map(({ at, kind, text }) => html`<li><i style=${{ background: `var(--${kind})` }}></i>${timeOfDay(at)}<b>${literal(text)}</b></li>`)}
      </ul>
    </div>
    ${note}
    <div class="charts">
      ${charts.map((chart) => html`<${Chart} key=${chart.title} history=${history} ...${chart} />`)}
    </div>`
}
