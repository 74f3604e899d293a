// Draws time spans, such as operations, as bars in horizontal lanes, with faults as background bands.
import type { Fault } from '../history/fault.ts'
import { escapeHtml } from './escape.ts'
import type { ReportedOperation } from './key-report.ts'
import { ordinalScale, type LaneScale, linearScale } from './lane-scale.ts'

export interface DrawnOperation extends ReportedOperation {
  /** Whether the operation is in the minimised history. */
  readonly evidence: boolean
}

export interface Bar {
  readonly lane: string
  /** In nanoseconds, like the times of faults. */
  readonly from: number
  readonly to: number
  /** The text inside the bar, truncated to fit. */
  readonly label: string
  /** The bar's tooltip. */
  readonly title: string
  readonly marks?: readonly string[]
}

const LABEL_WIDTH = 130
const CHART_WIDTH = 1_150
const WIDTH = LABEL_WIDTH + CHART_WIDTH + 40
const LANE_HEIGHT = 24
const TOP = 44
const NS_PER_SECOND = 1_000_000_000
const PX_PER_CHARACTER = 6.8

export interface LaneOptions {
  /** If true, timestamps are spaced evenly instead of to scale, which makes the order of a few operations easy to read. */
  readonly isEven?: boolean
}

/** Draws operations with one lane per process. Returns an SVG element, or an empty string if there are no operations. */
export function drawLanes(
  operations: readonly DrawnOperation[],
  faults: readonly Fault[],
  { isEven = false }: LaneOptions = {},
): string {
  if (operations.length === 0) return ''
  // A return time of `MAX_SAFE_INTEGER` means "unbounded". Such a bar is drawn to the edge and left out of the scale, where it would
  // squeeze all other bars into a line.
  const moments = operations.flatMap(({ call, return: end }) =>
    end === null || end >= Number.MAX_SAFE_INTEGER ? [call] : [call, end],
  )
  const from = moments.reduce((min, moment) => Math.min(min, moment))
  const last = moments.reduce((max, moment) => Math.max(max, moment))
  // Operations without a return extend to the right edge, slightly past the last timestamp.
  const to = last + Math.max((last - from) * 0.04, 1)
  const bars = operations.map(
    ({ line, process, operation, note, call, return: end, evidence, suspect }): Bar => ({
      lane: process,
      from: call,
      to: end ?? to,
      label: operation,
      title: `line ${line}, process ${process}: ${operation}${note === null ? '' : ` (${note})`}, ${call} to ${end ?? 'unknown'}`,
      marks: [end === null && 'open', evidence && 'evidence', suspect && 'suspect'].filter(
        (mark) => mark !== false,
      ),
    }),
  )
  return drawBars(bars, faults, isEven ? ordinalScale(moments, from, to) : linearScale(from, to))
}

/** Returns an SVG element. */
export function drawBars(bars: readonly Bar[], faults: readonly Fault[], scale: LaneScale): string {
  const lanes = [...new Set(bars.map(({ lane }) => lane))].toSorted((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  )
  const height = TOP + lanes.length * LANE_HEIGHT + 6
  return [
    `<svg viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" class="lanes" role="img" aria-label="${bars.length} bars in ${lanes.length} lanes">`,
    ...drawBands(faults, scale, height),
    ...lanes.map(drawLane),
    drawTimes(scale, height),
    ...bars.map((bar) => drawBar(bar, lanes.indexOf(bar.lane), scale)),
    '</svg>',
  ].join('\n')
}

/** Converts a fraction of the chart's width (0 to 1) to an x coordinate. */
const xOf = (fraction: number): number => Math.round((LABEL_WIDTH + fraction * CHART_WIDTH) * 10) / 10

function drawTimes({ from, ticks }: LaneScale, height: number): string {
  const drawn = ticks.map(
    ({ at, label }) =>
      `<line x1="${xOf(at)}" x2="${xOf(at)}" y1="15" y2="${height}"/><text x="${xOf(at)}" y="12" class="time">${label}</text>`,
  )
  return `<text x="4" y="12" class="time">from ${(from / NS_PER_SECOND).toFixed(3)} s</text>${drawn.join('')}`
}

/** Draws the fault bands, with their labels in two rows. A label that fits in neither row appears only as a tooltip. */
function drawBands(faults: readonly Fault[], scale: LaneScale, height: number): string[] {
  const rowEnds = [0, 0]
  return faults
    .filter(({ from, to }) => to >= scale.from && from <= scale.to)
    .toSorted((a, b) => a.from - b.from)
    .map(({ from, to, label, node }) => {
      const name = node === null ? label : `${label} (${node})`
      const left = xOf(scale.at(from))
      const row = rowEnds.findIndex((end) => end <= left)
      if (row >= 0) rowEnds[row] = left + (name.length + 1) * PX_PER_CHARACTER
      return (
        `<g class="fault"><title>${escapeHtml(name)}</title>` +
        `<rect x="${left}" y="16" width="${Math.max(1, xOf(scale.at(to)) - left).toFixed(1)}" height="${height - 16}"/>` +
        `${row < 0 ? '' : `<text x="${left}" dx="3" y="${27 + row * 12}">${escapeHtml(name)}</text>`}</g>`
      )
    })
}

function drawLane(name: string, lane: number): string {
  const y = TOP + lane * LANE_HEIGHT
  return `<line x1="0" x2="${WIDTH}" y1="${y}" y2="${y}"/><text x="4" y="${y + 16}" class="process">${escapeHtml(shorten(name, 18))}</text>`
}

function drawBar({ from, to, label, title, marks = [] }: Bar, lane: number, scale: LaneScale): string {
  const left = xOf(scale.at(from))
  const width = Math.max(2, xOf(scale.at(to)) - left)
  const y = TOP + lane * LANE_HEIGHT + 3
  const charactersMax = Math.floor(width / PX_PER_CHARACTER)
  return (
    `<g class="${escapeHtml(['bar', ...marks].join(' '))}"><title>${escapeHtml(title)}</title>` +
    `<rect x="${left}" y="${y}" width="${width.toFixed(1)}" height="${LANE_HEIGHT - 6}" rx="3"/>` +
    `<text x="${left}" dx="3" y="${y + 13}">${escapeHtml(charactersMax < 4 ? '' : shorten(label, charactersMax))}</text></g>`
  )
}

export function shorten(text: string, characters: number): string {
  return text.length <= characters ? text : `${text.slice(0, characters - 1)}…`
}
