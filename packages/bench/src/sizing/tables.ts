// The tables that `--sizing` prints: the measurements, and the formulas with their errors.
import { formatTable } from '@quorate/harness'
import type { Point } from '../arguments.ts'
import { formatNumber } from '../report/report.ts'
import { type SizingMetric, sizingMetrics, type SizingResult, type Term, terms } from './metrics.ts'
import { fit, sumOfProducts } from './fit.ts'

const names = Object.keys(sizingMetrics) as SizingMetric[]

/** Formats the measurements as a table with one column per data point. */
export function measuredTable(sized: readonly SizingResult[]): string {
  const row = (title: string, name: keyof SizingResult): string[] => [
    title,
    ...sized.map((one) => formatNumber(one[name])),
  ]
  const rows = names.map((name) => row(sizingMetrics[name].title, name))
  return formatTable(row('keys', 'keys'), [
    row('bytes per value', 'valueBytes'),
    row('shards', 'shards'),
    ...rows,
  ])
}

/** Fits a formula for each metric to the `fitted` points, and validates it against the held-out `checked` points. */
export function formulaTable(fitted: readonly SizingResult[], checked: readonly SizingResult[]): string {
  const rows = names.map((name) => {
    const letters: readonly Term[] = sizingMetrics[name].terms
    const termsAt = (point: Point): number[] => letters.map((letter) => terms[letter].of(point))
    // Round the factors first, so that the reported errors apply to the formula as printed.
    const factors = fit(
      fitted.map(termsAt),
      fitted.map((one) => one[name]),
    ).map((factor) => Number(factor.toPrecision(3)))
    const predicted = (point: Point): number => sumOfProducts(termsAt(point), factors)
    const error = (one: SizingResult): number => predicted(one) / one[name] - 1
    const worst = fitted.map(error).reduce((most, one) => (Math.abs(one) > Math.abs(most) ? one : most), 0)
    const formula = letters.flatMap((letter, at) => (factors[at] ? `${factors[at]} ${letter}`.trim() : []))
    const checks = checked.flatMap((one) => [
      formatNumber(predicted(one)),
      formatNumber(one[name]),
      percent(error(one)),
    ])
    return [sizingMetrics[name].title, formula.join(' + ') || '0', percent(worst), ...checks]
  })
  const header = [
    '',
    'formula',
    'worst error',
    ...checked.flatMap(() => ['check: formula', 'measured', 'error']),
  ]
  const legend = Object.entries(terms).flatMap(([letter, { means }]) =>
    letter === '' ? [] : `${letter}: ${means}`,
  )
  return `${formatTable(header, rows)}\n\n${legend.join('\n')}`
}

const percent = (fraction: number): string =>
  Number.isFinite(fraction) ? `${Math.round(fraction * 100) || 0} %` : '-'
