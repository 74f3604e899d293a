// A chart of the last few minutes, drawn with uPlot.
import { useEffect, useRef, useState } from 'preact/hooks'
import type uPlot from 'uplot'
import { humanBytes } from '@quorate/inspection/browser'
import { percent, timeOfDay } from '../format.ts'
import type { ChartLine, ClusterHistory } from '../history.ts'
import { html, type Markup } from '../html.ts'
import { literal, Panel } from './parts.ts'

/** The time axis spans at least this long, so that the first samples do not stretch across the chart. */
const SPAN_SECONDS_MIN = 30
const TIME_STEPS = [10, 15, 30, 60, 120, 300, 900, 3600, 21_600, 86_400]
/** Powers of two give round labels in KiB and MiB. */
const BYTE_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power)

export interface ChartProps {
  readonly title: string
  readonly history: ClusterHistory
  readonly lines: readonly ChartLine[]
  readonly textOf: (value: number | null) => string
}

export function Chart(props: ChartProps): Markup {
  const { title, history, lines, textOf } = props
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const latest = useRef(history)
  latest.current = history
  const [hovered, setHovered] = useState<number | null>(null)
  const names = lines.map(({ name }) => name).join('\n')
  // uPlot is half of the page's code, so it loads after the verdict is painted.
  const [library, setLibrary] = useState<{ readonly default: typeof uPlot } | null>(null)
  useEffect(() => void import('uplot').then(setLibrary), [])
  useEffect(() => {
    const element = container.current
    if (element === null || library === null) return undefined
    const size = (): Pick<uPlot.Options, 'width' | 'height'> => ({
      width: element.clientWidth,
      height: element.clientHeight,
    })
    const hooks: uPlot.Hooks.Arrays = {
      draw: [(chart) => drawAnnotations(chart, latest.current)],
      setCursor: [({ cursor }) => setHovered(cursor.idx ?? null)],
    }
    const chart = new library.default({ ...size(), ...optionsOf(props), hooks }, dataOf(props), element)
    plot.current = chart
    const observer = new ResizeObserver(() => chart.setSize(size()))
    observer.observe(element)
    const theme = matchMedia('(prefers-color-scheme: dark)')
    const redraw = (): void => chart.redraw()
    theme.addEventListener('change', redraw)
    return () => {
      theme.removeEventListener('change', redraw)
      observer.disconnect()
      chart.destroy()
    }
  }, [names, library])
  useEffect(() => plot.current?.setData(dataOf(props)), [history])
  const legend = html`<ul class="legend">
    ${lines.map(({ name, values }, index) => html`<li><i style=${{ background: `var(--series-${index})` }}></i>${literal(name)}<b>${textOf(values.at(hovered ?? -1) ?? null)}</b></li>`)}
  </ul>`
  const pointed = hovered === null ? undefined : history.times[hovered]
  const marks = history.annotations.filter(({ at }) => at === pointed).map(({ text }) => text)
  const tip = pointed === undefined ? undefined : [timeOfDay(pointed), ...marks].join(' · ')
  return html`<${Panel} title=${title} aside=${legend} kind="chart">
    <div class="plot" ref=${container} role="img" aria-label=${`${title} over the last minutes`}></div>
    ${lines.every(({ values }) => values.every((value) => value === null)) && html`<span class="note no-data">No data</span>`}
    ${tip !== undefined && html`<span class="tip">${literal(tip)}</span>`}
  <//>`
}

const dataOf = ({ history, lines }: ChartProps): uPlot.AlignedData => [
  [...history.times],
  ...lines.map(({ values }) => [...values]),
]

/** Colours are read at every draw, because the theme may switch between light and dark. */
const color = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`)

function optionsOf({ lines, textOf }: ChartProps): Omit<uPlot.Options, 'width' | 'height'> {
  const axis: uPlot.Axis = {
    stroke: () => color('muted'),
    grid: { stroke: () => color('grid'), width: 1 },
    ticks: { show: false },
    // uPlot scales only whole pixel sizes for high-density screens.
    font: `11px ${getComputedStyle(document.body).fontFamily}`,
  }
  return {
    padding: [8, 22, 0, 0],
    cursor: { y: false, drag: { x: false, setScale: false }, sync: { key: 'page' } },
    legend: { show: false },
    scales: {
      x: {
        time: false,
        range: ({ data: [times] }) => {
          const last = times[times.length - 1] ?? 0
          return [Math.min(times[0] ?? 0, last - SPAN_SECONDS_MIN), last]
        },
      },
      y: { range: (_, __, highest) => [0, textOf === percent ? 1 : Math.max(4, (highest ?? 0) * 1.15)] },
    },
    axes: [
      { ...axis, size: 24, space: 70, incrs: TIME_STEPS, values: (_, times) => times.map(timeOfDay) },
      {
        ...axis,
        size: 64,
        space: 26,
        values: (_, values) => values.map(textOf),
        ...(textOf === humanBytes && { incrs: BYTE_STEPS }),
      },
    ],
    series: [
      {},
      ...lines.map(({ isLimit = false }, index) => ({
        stroke: () => color(`series-${index}`),
        width: 1.5,
        // A line needs two points, so a value between two gaps is drawn as a dot.
        points: { show: false, size: 4, fill: () => color(`series-${index}`), filter: lonePoints },
        ...(isLimit
          ? { dash: [5, 4] }
          : { fill: () => `${color(`series-${index}`)}${lines.length > 3 ? '08' : '16'}` }),
      })),
    ],
  }
}

function lonePoints({ data }: uPlot, series: number): number[] {
  const values: readonly (number | null | undefined)[] = [...(data[series] ?? [])]
  return values.flatMap((value, at) =>
    value != null && values[at - 1] == null && values[at + 1] == null ? [at] : [],
  )
}

function drawAnnotations(chart: uPlot, { times, isMoving, annotations }: ClusterHistory): void {
  const { ctx, bbox } = chart
  const unit = devicePixelRatio
  ctx.save()
  ctx.lineWidth = unit
  ctx.setLineDash([3 * unit, 3 * unit])
  for (const [index, at] of times.entries()) {
    const x = Math.round(chart.valToPos(at, 'x', true))
    if (isMoving[index] === true) {
      ctx.fillStyle = `${color('move')}20`
      ctx.fillRect(
        x,
        bbox.top,
        Math.round(chart.valToPos(times[index + 1] ?? at, 'x', true)) - x,
        bbox.height,
      )
    }
    for (const [row, { kind }] of annotations.filter((one) => one.at === at).entries()) {
      ctx.fillStyle = color(kind)
      ctx.strokeStyle = color(kind)
      if (row === 0) ctx.stroke(new Path2D(`M${x} ${bbox.top}v${bbox.height}`))
      const tip = bbox.top + row * 8 * unit
      ctx.beginPath()
      ctx.moveTo(x, tip)
      ctx.lineTo(x - 4 * unit, tip - 7 * unit)
      ctx.lineTo(x + 4 * unit, tip - 7 * unit)
      ctx.fill()
    }
  }
  ctx.restore()
}
