// A measured figure, beside the target that it has to meet.
import { formatTable } from '../../process/table.ts'

export interface Figure {
  readonly what: string
  readonly seen: string
  /** Absent for a figure that is only shown. */
  readonly target?: { readonly asked: string; readonly isMet: boolean }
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
  target: { asked: `at least ${written(least, unit)}`, isMet: value >= least },
})

export const atMost = (what: string, value: number, most: number, unit: string): Figure => ({
  ...shown(what, value, unit),
  target: { asked: `at most ${written(most, unit)}`, isMet: value <= most },
})

export function formatFigures(title: string, figures: readonly Figure[]): string {
  const rows = figures.map(({ what, seen, target }) => [
    what,
    seen,
    target?.asked ?? '',
    target?.isMet === false ? 'MISSED' : '',
  ])
  return formatTable([title, 'seen', 'asked', ''], rows)
}

/** Returns a sentence for each figure that misses its target. */
export const missesOf = (figures: readonly Figure[]): string[] =>
  figures.flatMap(({ what, seen, target }) =>
    target?.isMet === false ? [`${what}: ${seen}, asked ${target.asked}`] : [],
  )
