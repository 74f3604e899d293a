// A chart of the last few minutes, drawn with uPlot.
import { useEffect, useRef, useState } from 'preact/hooks'
import type uPlot from 'uplot'
import type { Line } from '../time-series.ts'
import { html, type Markup } from '../html.ts'

const HEIGHT = 110
/** A colour-blind-safe palette (Okabe and Ito) that is visible on both light and dark backgrounds. */
const COLORS = ['#0072b2', '#e69f00', '#009e73', '#cc79a7', '#56b4e9', '#d55e00', '#8f8f00', '#888888']
/** Allowed intervals between ticks on the time axis, in seconds. */
const STEPS = [1, 5, 10, 30, 60, 300]
const FAILED = '#d4351c'

export interface ChartProps {
  readonly title: string
  /** Seconds since 1970. */
  readonly times: readonly number[]
  readonly lines: readonly Line[]
  readonly textOf: (value: number | null) => string
}

export function Chart({ title, times, lines, textOf }: ChartProps): Markup {
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const names = lines.map(({ name }) => name).join('\n')
  // uPlot is more than half of the page's code, so it is loaded after the first paint to avoid delaying the health summary.
  const [library, setLibrary] = useState<{ readonly default: typeof uPlot } | null>(null)
  useEffect(() => void import('uplot').then(setLibrary), [])
  useEffect(() => {
    const element = container.current
    if (element === null || library === null) return undefined
    const chart = new library.default(
      optionsOf(names.split('\n'), element.clientWidth, textOf),
      [[], ...lines.map(() => [])],
      element,
    )
    plot.current = chart
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }))
    observer.observe(element)
    return () => {
      observer.disconnect()
      chart.destroy()
    }
  }, [names, library])
  useEffect(() => {
    const chart = plot.current
    chart?.setData([[...times], ...lines.map(({ values }) => [...values])])
    // The legend shows the latest values, unless the user is hovering over the chart.
    if (chart?.cursor.idx == null) chart?.setLegend({ idx: times.length - 1 })
  })
  const now = lines.map(({ name, values }) => `${name} ${textOf(values.at(-1) ?? null)}`).join(', ')
  return html`<figure>
    <figcaption>${title}</figcaption>
    <div ref=${container} role="img" aria-label=${`${title} now: ${now}`}></div>
  </figure>`
}

function optionsOf(names: readonly string[], width: number, textOf: ChartProps['textOf']): uPlot.Options {
  const style = getComputedStyle(document.documentElement)
  // The colours are functions that run on every draw, because the theme may switch between light and dark.
  const stroke = (): string => style.getPropertyValue('--muted')
  const grid = { stroke: () => style.getPropertyValue('--line'), width: 1 }
  const font = '11px system-ui, sans-serif'
  return {
    width,
    height: HEIGHT,
    cursor: { y: false, drag: { setScale: false } },
    legend: { live: true },
    scales: { y: { range: (_, __, highest) => [0, Math.max(1, (highest ?? 0) * 1.1)] } },
    axes: [
      { stroke, grid, font, size: 24, space: 90, incrs: STEPS, values: (_, times) => times.map(timeOfDay) },
      { stroke, grid, font, size: 56, space: 28, values: (_, values) => values.map(textOf) },
    ],
    series: [
      { label: 'at', value: (_, time) => (time == null ? '' : timeOfDay(time)) },
      ...names.map((label, index) => ({
        label,
        stroke: label === 'failed' ? FAILED : (COLORS[index % COLORS.length] ?? FAILED),
        width: 1.5,
        points: { show: false },
        value: (_: uPlot, value: number | null) => textOf(value),
      })),
    ],
  }
}

const timeOfDay = (seconds: number): string => new Date(seconds * 1000).toLocaleTimeString()
