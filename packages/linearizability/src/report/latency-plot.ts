// Plots the latency of each operation over time, on a logarithmic scale, under one row for each kind of fault.
import type { Fault } from '../history/fault.ts'
import type { Outcome } from '../history/record.ts'
import { escapeHtml } from './escape.ts'
import { type LaneScale, linearScale } from './lane-scale.ts'
import { shorten } from './lanes.ts'

/** Times are in nanoseconds, like the times of faults. */
export interface PlottedOperation {
  readonly type: Outcome
  readonly call: number
  /** Null if no answer arrived. Such an operation has no latency, and is drawn in a row above the scale. */
  readonly return: number | null
}

/** The range of the latency axis, as powers of ten of nanoseconds. */
interface Decades {
  readonly low: number
  readonly high: number
}

const LEFT = 108
const PLOT_WIDTH = 800
const PLOT_HEIGHT = 260
const WIDTH = LEFT + PLOT_WIDTH + 22
const ROW_HEIGHT = 20
const FOOTER_HEIGHT = 52
const LEGEND_ENTRY_WIDTH = 170
const PX_PER_CHARACTER = 7
/** Operations with the same outcome share one marker in a square of this size. That bounds the file's size, and drops no outlier. */
const CELL_PX = 2
/** Shorter latencies are drawn at this one, because a logarithmic scale has no zero. */
const LATENCY_NS_MIN = 1_000

/** Shapes are SVG paths relative to the marker's centre: a dot, a cross and a triangle. Later markers are drawn over earlier ones. */
const MARKERS = [
  { type: 'ok', name: 'ok', shape: 'h0' },
  { type: 'fail', name: 'failed', shape: 'm-3-3l6 6m0-6l-6 6' },
  { type: 'info', name: 'unknown', shape: 'm0-4l4 7h-8z' },
] as const

/** Returns an SVG element. The time axis runs from 0 to `until`, or to the last call if that is later. */
export function drawLatencies(
  operations: readonly PlottedOperation[],
  faults: readonly Fault[],
  until: number,
): string {
  const end = operations.reduce((last, { call }) => Math.max(last, call), Math.max(until, 1))
  const times = linearScale(0, end)
  const decades = decadesOf(operations)
  const kinds = [...new Set(faults.map(({ label }) => label))].toSorted()
  const hasUnanswered = operations.some((operation) => operation.return === null)
  const top = (kinds.length + (hasUnanswered ? 2 : 1)) * ROW_HEIGHT
  const rowY = (kind: string): number => (kinds.indexOf(kind) + 0.5) * ROW_HEIGHT - top
  return [
    `<svg viewBox="0 ${-top} ${WIDTH} ${top + PLOT_HEIGHT + FOOTER_HEIGHT}" class="plot" role="img" aria-label="The latencies of ${operations.length} operations under ${faults.length} faults">`,
    drawAxes(times, decades),
    ...kinds.map((kind) => drawGridLine(kind, rowY(kind), 'kind')),
    ...faults.map((fault) => drawFault(fault, rowY(fault.label), times)),
    hasUnanswered ? drawGridLine('no answer', -ROW_HEIGHT, 'tick') : '',
    ...MARKERS.map(({ type, name, shape }, index) => {
      const own = operations.filter((operation) => operation.type === type)
      const [x, y] = [LEFT + 4 + index * LEGEND_ENTRY_WIDTH, PLOT_HEIGHT + 40]
      return (
        `<path class="${type}" d="${pathOf(own, shape, times, decades)}"/>` +
        `<path class="key ${type}" d="M${x} ${y}${shape}"/>` +
        `<text x="${x + 12}" y="${y}">${own.length.toLocaleString('en')} ${name}</text>`
      )
    }),
    '</svg>',
  ].join('\n')
}

const powerOf = (latencyNs: number): number => Math.log10(Math.max(latencyNs, LATENCY_NS_MIN))
const xOf = (fraction: number): number => Math.round(LEFT + fraction * PLOT_WIDTH)
const yOf = (power: number, { low, high }: Decades): number =>
  Math.round(((high - power) / (high - low)) * PLOT_HEIGHT)

/** Returns a range that covers all latencies, and at least 1 ms to 100 ms. */
function decadesOf(operations: readonly PlottedOperation[]): Decades {
  let [low, high] = [6, 8]
  for (const { call, return: end } of operations) {
    if (end === null) continue
    const power = powerOf(end - call)
    low = Math.min(low, Math.floor(power))
    high = Math.max(high, Math.ceil(power))
  }
  return { low, high }
}

/** Returns a path with a marker for the first operation in each cell. */
function pathOf(
  operations: readonly PlottedOperation[],
  shape: string,
  times: LaneScale,
  decades: Decades,
): string {
  const markers = new Map<number, string>()
  for (const { call, return: end } of operations) {
    const x = xOf(times.at(call))
    const y = end === null ? -ROW_HEIGHT : yOf(powerOf(end - call), decades)
    const cell = Math.floor(y / CELL_PX) * WIDTH + Math.floor(x / CELL_PX)
    if (!markers.has(cell)) markers.set(cell, `M${x} ${y}${shape}`)
  }
  return [...markers.values()].join('')
}

function drawAxes({ ticks }: LaneScale, decades: Decades): string {
  const parts = ticks.map(
    ({ at, label }) =>
      `<line x1="${xOf(at)}" x2="${xOf(at)}" y1="${PLOT_HEIGHT}" y2="${PLOT_HEIGHT + 5}"/>` +
      `<text x="${xOf(at)}" y="${PLOT_HEIGHT + 16}" text-anchor="middle" class="tick">${at === 0 ? 0 : label.replace('+', '')}</text>`,
  )
  for (let power = decades.low; power <= decades.high; power += 1) {
    const y = yOf(power, decades)
    const label = power < 9 ? `${10 ** power / 1e6} ms` : `${10 ** power / 1e9} s`
    parts.push(drawGridLine(label, y, 'tick'))
  }
  return `${parts.join('')}<text x="${xOf(1)}" y="${PLOT_HEIGHT + 40}" text-anchor="end" class="tick">time of the call</text>`
}

function drawGridLine(text: string, y: number, role: 'kind' | 'tick'): string {
  const shown = shorten(text, Math.floor(LEFT / PX_PER_CHARACTER) - 1)
  return (
    `<line x1="${LEFT}" x2="${xOf(1)}" y1="${y}" y2="${y}"/>` +
    `<text x="${LEFT - 8}" y="${y}" text-anchor="end" class="${role}">${escapeHtml(shown)}</text>`
  )
}

/** Draws a bar in the fault's row, and shades the plot below. The bar names the fault's nodes if they fit. */
function drawFault({ from, to, label, node }: Fault, y: number, times: LaneScale): string {
  const left = xOf(times.at(from))
  const width = Math.max(2, xOf(times.at(to)) - left)
  const fits = node !== null && (node.length + 1) * PX_PER_CHARACTER <= width
  return (
    `<g class="period"><title>${escapeHtml(node === null ? label : `${label} (${node})`)}</title>` +
    `<rect class="shade" x="${left}" y="${y}" width="${width}" height="${PLOT_HEIGHT - y}"/>` +
    `<rect x="${left}" y="${y - 8}" width="${width}" height="16" rx="2"/>` +
    `${fits ? `<text x="${left + 3}" y="${y}">${escapeHtml(node)}</text>` : ''}</g>`
  )
}
