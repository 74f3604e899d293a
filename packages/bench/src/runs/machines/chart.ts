// Draws the chart of `run more-machines --chart`. Its colours are legible on both light and dark pages.
import { HarnessUsageError } from '@quorate/harness'
import { median } from '../../measurement.ts'
import { flawsOf, generatorCostOf, type Load, LOADS, rateOf, type Row } from './results.ts'

/** The sizes are measured minutes apart, and shared cores can double their speed meanwhile. */
const SPEED_RATIO_MAX = 1.25

const PLOT = { left: 44, right: 430, top: 60, bottom: 240 }
const GREY = '#768390'
const STYLES = {
  mix: { label: '90 % reads', colour: '#2f81f7', dashes: 'none' },
  writes: { label: 'writes', colour: '#d1600f', dashes: '6 4' },
}

export interface Point {
  readonly load: Load
  readonly nodes: number
  /** The rate as a multiple of the smallest cluster's, because the emulation's absolute rates are too low. */
  readonly multiple: number
}

/** Returns the medians of this build's valid rows with `auto`. */
export function pointsOf(rows: readonly Row[]): Point[] {
  const valid = rows.filter(
    (row) => row.policy === 'auto' && row.build === 'this build' && flawsOf(row).length === 0,
  )
  const sizes = [...new Set(valid.map(({ nodes }) => nodes))].toSorted((one, other) => one - other)
  if (sizes.length < 2) throw new HarnessUsageError('a chart needs valid rows with auto for two sizes')
  return LOADS.flatMap((load) => {
    checkSteadySpeed(valid.filter((row) => row.load === load))
    const rateAt = (nodes: number): number => {
      const rates = valid.filter((row) => row.load === load && row.nodes === nodes).map(rateOf)
      if (rates.length === 0)
        throw new HarnessUsageError(`the chart lacks a valid row of ${load} on ${nodes} nodes`)
      return median(rates)
    }
    return sizes.map((nodes) => ({ load, nodes, multiple: rateAt(nodes) / rateAt(Math.min(...sizes)) }))
  })
}

function checkSteadySpeed(rows: readonly Row[]): void {
  const costs = rows.map(generatorCostOf)
  const [least, most] = [Math.min(...costs), Math.max(...costs)]
  if (most > SPEED_RATIO_MAX * least)
    throw new HarnessUsageError(
      `the real cores changed their speed between the rows: an operation cost the load generator ${least.toFixed(0)} to ${most.toFixed(0)} µs; measure again`,
    )
}

export function drawChart(points: readonly Point[]): string {
  const { left, right, top, bottom } = PLOT
  const sizes = [...new Set(points.map(({ nodes }) => nodes))]
  const multipleMax = Math.ceil(Math.max(...points.map(({ multiple }) => multiple)))
  const x = (nodes: number): number => Math.round(left + ((right - left) * nodes) / Math.max(...sizes))
  const y = (multiple: number): number => Math.round(bottom - ((bottom - top) * multiple) / multipleMax)
  const title = `Rate as a multiple of ${Math.min(...sizes)} nodes, on emulated cores`
  const grid = Array.from({ length: multipleMax + 1 }, (_, multiple) => [
    `<path d="M${left} ${y(multiple)}H${right}" stroke="${GREY}" opacity="0.3"/>`,
    text(left - 18, y(multiple) + 4, `${multiple}×`),
  ])
  const lines = LOADS.map((load, at) => {
    const { label, colour, dashes } = STYLES[load]
    const own = points.filter((point) => point.load === load)
    const stroke = `fill="none" stroke="${colour}" stroke-width="2" stroke-dasharray="${dashes}"`
    const legendX = 125 + 130 * at
    return [
      `<path d="M${legendX} 36h26" ${stroke}/>`,
      `<text x="${legendX + 32}" y="40" fill="${colour}" text-anchor="start">${label}</text>`,
      `<polyline points="${own.map(({ nodes, multiple }) => `${x(nodes)},${y(multiple)}`).join(' ')}" ${stroke}/>`,
      ...own.map(
        ({ nodes, multiple }) => `<circle cx="${x(nodes)}" cy="${y(multiple)}" r="3" fill="${colour}"/>`,
      ),
      ...own.slice(1).map(({ nodes, multiple }) => {
        const isLower = points.some((other) => other.nodes === nodes && other.multiple > multiple)
        return text(x(nodes), y(multiple) + (isLower ? 19 : -9), `${multiple.toFixed(1)}×`, colour)
      }),
    ]
  })
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" width="470" height="270" viewBox="0 0 470 270" role="img" font-family="sans-serif" font-size="13" text-anchor="middle">',
    `<title>${title}</title>`,
    text((left + right) / 2, 18, title),
    ...grid.flat(),
    ...sizes.map((nodes) => text(x(nodes), bottom + 20, `${nodes} nodes`)),
    ...lines.flat(),
    '</svg>\n',
  ].join('\n')
}

const text = (x: number, y: number, content: string, colour: string = GREY): string =>
  `<text x="${x}" y="${y}" fill="${colour}">${content}</text>`
