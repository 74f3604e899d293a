// A measured figure, beside its target.
import { formatTable } from '../../process/table.ts'

export interface Figure {
  readonly what: string
  readonly seen: string
  /** Absent for a figure that is only shown. */
  readonly target?: { readonly expected: string; readonly isMet: boolean }
  /** A figure of speed depends on the machine, so a run prints its miss but does not fail for it. */
  readonly isSpeed?: boolean
}

/** Formats a number with three digits or all of its whole ones, and its unit. */
export function written(value: number, unit: string): string {
  const digits = value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 }
  return `${value.toLocaleString('en', digits)} ${unit}`.trimEnd()
}

export const shown = (what: string, value: number, unit: string): Figure => ({
  what,
  seen: written(value, unit),
})

export const atLeast = (what: string, value: number, least: number, unit: string): Figure => ({
  ...shown(what, value, unit),
  target: { expected: `at least ${written(least, unit)}`, isMet: value >= least },
})

export const atMost = (what: string, value: number, most: number, unit: string): Figure => ({
  ...shown(what, value, unit),
  target: { expected: `at most ${written(most, unit)}`, isMet: value <= most },
})

export const speed = (figure: Figure): Figure => ({ ...figure, isSpeed: true })

export function formatFigures(title: string, figures: readonly Figure[]): string {
  const rows = figures.map(({ what, seen, target, isSpeed }) => [
    what,
    seen,
    target?.expected ?? '',
    target?.isMet === false ? (isSpeed === true ? 'missed (not enforced)' : 'MISSED') : '',
  ])
  return formatTable([title, 'seen', 'asked', ''], rows)
}

/** Returns a sentence for each figure that misses its target and fails the run. */
export const missesOf = (figures: readonly Figure[]): string[] =>
  figures.flatMap(({ what, seen, target, isSpeed }) =>
    target?.isMet === false && isSpeed !== true ? [`${what}: ${seen}, expected ${target.expected}`] : [],
  )
