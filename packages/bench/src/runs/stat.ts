// A measured value together with its target.
import { formatTable } from '@quorate/harness'

export interface Stat {
  readonly what: string
  readonly seen: string
  /** Absent if the value is only reported, not checked. */
  readonly target?: { readonly expected: string; readonly isMet: boolean }
  /** If true, a missed target is printed but does not fail the run. Used for speeds, which depend on the machine. */
  readonly isAdvisory?: boolean
}

/** Formats a number with its unit: as an integer from 100 up, and with three significant digits below that. */
export function formatQuantity(value: number, unit: string): string {
  const digits = value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 }
  return `${value.toLocaleString('en', digits)} ${unit}`.trimEnd()
}

export const reportOnly = (what: string, value: number, unit: string): Stat => ({
  what,
  seen: formatQuantity(value, unit),
})

export const atLeast = (what: string, value: number, min: number, unit: string): Stat => ({
  ...reportOnly(what, value, unit),
  target: { expected: `at least ${formatQuantity(min, unit)}`, isMet: value >= min },
})

export const atMost = (what: string, value: number, max: number, unit: string): Stat => ({
  ...reportOnly(what, value, unit),
  target: { expected: `at most ${formatQuantity(max, unit)}`, isMet: value <= max },
})

export const advisory = (stat: Stat): Stat => ({ ...stat, isAdvisory: true })

export function formatStats(title: string, stats: readonly Stat[]): string {
  const rows = stats.map(({ what, seen, target, isAdvisory }) => [
    what,
    seen,
    target?.expected ?? '',
    target?.isMet === false ? (isAdvisory === true ? 'missed (not enforced)' : 'MISSED') : '',
  ])
  return formatTable([title, 'seen', 'asked', ''], rows)
}

/** Returns a message for each stat that misses an enforced target. */
export const missedTargets = (stats: readonly Stat[]): string[] =>
  stats.flatMap(({ what, seen, target, isAdvisory }) =>
    target?.isMet === false && isAdvisory !== true ? [`${what}: ${seen}, expected ${target.expected}`] : [],
  )
