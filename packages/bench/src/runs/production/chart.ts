// Draws the chart of docs/guide/performance.md. Its colours are legible on both light and dark pages.
import { HarnessUsageError } from '@quorate/harness'
import { GREY, text } from '../machines/chart.ts'
import { COPIES } from '../machines/emulated-cluster.ts'
import { formatQuantity } from '../stat.ts'
import {
  type Group,
  groupBy,
  isCarried,
  isValid,
  medianOf,
  nameOf,
  P99_MS_LIMIT,
  placeOf,
  type Result,
  SYSTEMS,
} from './results.ts'

const WIDTH = 720
const SERVED = { left: 190, right: 400 }
/** A logarithmic axis from 1 ms to 10 s. */
const LATENCY = { left: 450, right: 700, labels: ['1 ms', '10 ms', '100 ms', '1 s', '10 s'] }
const LEGEND = { columns: 3, lineHeight: 18 }
const BAR_PITCH = 8
const ROW_HEIGHT_MIN = 40
const COLOURS = ['#2f81f7', '#d1600f', '#1f9d8b', '#a371f7', '#b08800', '#db61a2', GREY]
const TITLE = 'The loads of production caches: served calls and p99'
const FOOTNOTE =
  "Requests generated from averages of Twitter's caches, by Yang, Yue and Rashmi (OSDI 2020, CC BY 4.0)"

const seriesOf = (result: Result): string => `${nameOf(result)} ${placeOf(result)}`
const servedX = (share: number): number => xOn(SERVED, share)
const latencyX = (ms: number): number => xOn(LATENCY, Math.log10(ms) / (LATENCY.labels.length - 1))
const xOn = ({ left, right }: typeof SERVED, share: number): number =>
  Math.round(left + (right - left) * Math.min(1, Math.max(0, share)))
const leftAligned = (...texts: string[]): string => `<g text-anchor="start">${texts.join('')}</g>`

/** Draws the medians of the valid results. Within a row, the systems have the order of the legend. */
export function drawChart(results: readonly Result[]): string {
  const valid = results
    .filter(isValid)
    .toSorted((a, b) => SYSTEMS.indexOf(a.system) - SYSTEMS.indexOf(b.system))
  const series = groupBy(valid, seriesOf).map(([first]) => first)
  if (series.length === 0 || series.length > COLOURS.length)
    throw new HarnessUsageError(
      `a chart needs valid results of 1 to ${COLOURS.length} systems, not ${series.length}; choose with --systems and --nodes`,
    )
  groupBy(valid, (result) => `${result.workload.row} ${seriesOf(result)}`).forEach(requireOneState)
  const colourOf = (result: Result): string => COLOURS[series.map(seriesOf).indexOf(seriesOf(result))] ?? GREY
  const top = Math.ceil(series.length / LEGEND.columns) * LEGEND.lineHeight + 38
  let bottom = top
  const rows = groupBy(valid, ({ workload }) => workload.row)
    .toSorted(([a], [b]) => a.workload.row - b.workload.row)
    .flatMap((row) => {
      const groups = groupBy(row, seriesOf)
      const height = Math.max(ROW_HEIGHT_MIN, BAR_PITCH * groups.length + 14)
      const middle = bottom + height / 2
      bottom += height
      return [
        rowLabel(row[0], middle),
        `<path d="M4 ${bottom}H${LATENCY.right}" stroke="${GREY}" opacity="0.3"/>`,
        ...groups.map((group, at) =>
          marks(group, middle + BAR_PITCH * (at - (groups.length - 1) / 2), colourOf(group[0])),
        ),
      ]
    })
  const height = bottom + 46
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" role="img" font-family="sans-serif" font-size="12" text-anchor="middle">`,
    `<title>${TITLE}</title>`,
    ...series.map((first, at) => legendEntry(first, at, colourOf(first))),
    ...axes(top, bottom),
    ...rows,
    text(WIDTH / 2, height - 6, FOOTNOTE),
    '</svg>\n',
  ].join('\n')
}

/** A median of a growing and a full cache would describe neither. */
function requireOneState(group: Group): void {
  const states = new Set(group.map(({ state }) => state))
  if (states.size > 1)
    throw new HarnessUsageError(
      `row ${group[0].workload.row} of ${seriesOf(group[0])} was measured in different states (${[...states].join(', ')}); chart the results of one`,
    )
}

function legendEntry({ system, version, cores, nodes }: Result, at: number, colour: string): string {
  const x = 4 + (WIDTH / LEGEND.columns) * (at % LEGEND.columns)
  const y = 16 + LEGEND.lineHeight * Math.floor(at / LEGEND.columns)
  const name = {
    this: 'Quorate',
    other: `Quorate ${version.replace(/-dev$/, '')}`,
    redis: 'Redis',
    etcd: 'etcd',
  }[system]
  const place =
    cores === 'emulated'
      ? `${nodes} emulated cores`
      : `${nodes === COPIES ? '' : `${nodes} nodes, `}shared cores`
  return `<path d="M${x} ${y - 4}h14" stroke="${colour}" stroke-width="6"/>${leftAligned(text(x + 19, y, `${name}, ${place}`, colour))}`
}

function axes(top: number, bottom: number): string[] {
  const line = (x: number, style: string): string =>
    `<path d="M${x} ${top}V${bottom}" stroke="${GREY}" ${style}/>`
  const tick = (x: number, label: string): string => line(x, 'opacity="0.3"') + text(x, bottom + 16, label)
  return [
    text(servedX(0.5), top - 8, 'calls served'),
    text(latencyX(P99_MS_LIMIT), top - 8, 'p99 (hollow: calls failed or were dropped)'),
    ...[0, 50, 100].map((percent) => tick(servedX(percent / 100), `${percent} %`)),
    ...LATENCY.labels.map((label, power) => tick(latencyX(10 ** power), label)),
    line(latencyX(P99_MS_LIMIT), 'stroke-dasharray="4 3"'),
  ]
}

const rowLabel = ({ workload: { row, perSecond, valueBytes, writeShare } }: Result, y: number): string =>
  leftAligned(
    `<g font-weight="bold">${text(4, y - 3, `row ${row}: ${formatQuantity(perSecond, 'calls/s')}`)}</g>`,
    text(4, y + 12, `${formatQuantity(valueBytes, 'bytes')}, ${Math.round(100 * writeShare)} % writes`),
  )

function marks(group: Group, y: number, colour: string): string {
  const share = medianOf(group, 'served') / group[0].workload.perSecond
  const hasLosses = group.some(({ failed, dropped }) => failed + dropped > 0)
  // Random gaps make the offered rate vary by some percent, which is no shortfall of a system that keeps up.
  const keepsUp = group.every(isCarried)
  return (
    `<path d="M${SERVED.left} ${y}H${servedX(keepsUp ? 1 : share)}" stroke="${colour}" stroke-width="6"/>` +
    `<circle cx="${latencyX(medianOf(group, 'p99Ms'))}" cy="${y}" r="3.5" stroke="${colour}" stroke-width="1.5" fill="${hasLosses ? 'none' : colour}"/>`
  )
}
