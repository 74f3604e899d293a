// Formats human-readable tables with padded columns that fit the terminal width.
import { escapeLine } from '@quorate/inspection'
import { colorize, type Style } from './color.ts'
import type { Screen } from '../context.ts'
import { displayWidth, truncateToWidth } from './display-width.ts'

/** A cell with a style, which is applied only if colours are enabled. */
interface StyledCell {
  readonly text: string
  readonly style: Style | null
}
export type Cell = string | StyledCell
type Row = readonly Cell[]

const textOf = (cell: Cell): string => escapeLine(typeof cell === 'string' ? cell : cell.text)

/** The gap between two columns. */
const gap = '  '
/** A wider cell, such as a long key, is printed whole, but the other rows are not padded to its width. */
const PADDED_WIDTH_MAX = 256

/** Formats rows with each column padded to its widest cell. Control characters and newlines in cells are escaped. */
export function formatTable(rows: readonly Row[], color: boolean = false): string {
  const widths = widthsOf(rows, PADDED_WIDTH_MAX)
  return rows
    .map((row, line) => {
      const last = row.findLastIndex((cell) => textOf(cell) !== '')
      const cells = row.slice(0, last + 1).map((cell, column) => {
        const text = textOf(cell)
        const padded =
          column === last ? text : text + ' '.repeat(Math.max(0, (widths[column] ?? 0) - cellWidth(text)))
        return colorize(padded, line === 0 ? 'bold' : typeof cell === 'string' ? null : cell.style, color)
      })
      return `${cells.join(gap)}\n`
    })
    .join('')
}

/**
 * Drops the columns whose headings are listed in `optional`, in that order, until the table fits the terminal. Piped output keeps all
 * columns.
 */
export function fitColumns(
  rows: readonly Row[],
  optional: readonly string[],
  screen: Screen,
): readonly Row[] {
  const [dropped, ...others] = optional
  if (!screen.outIsTerminal || dropped === undefined || widthOf(widthsOf(rows)) <= screen.columns) return rows
  const at = rows[0]?.findIndex((head) => textOf(head) === dropped)
  const fewer = rows.map((row) => row.filter((_, column) => column !== at))
  return fitColumns(fewer, others, screen)
}

/** Truncates the last cell of each row to fit the terminal, keeping at least ten characters. Piped output is not truncated. */
export function truncateLastColumn(rows: readonly Row[], screen: Screen): readonly Row[] {
  if (!screen.outIsTerminal) return rows
  const before = widthsOf(
    rows.map((row) => row.slice(0, -1)),
    PADDED_WIDTH_MAX,
  )
  const availableWidth = Math.max(10, screen.columns - widthOf(before) - gap.length)
  return rows.map((row) => {
    const text = textOf(row.at(-1) ?? '')
    const shown = truncateToWidth(text, availableWidth)
    return shown === text ? row : [...row.slice(0, -1), shown]
  })
}

/** Ignores the cells that are wider than `widthMax`. */
function widthsOf(rows: readonly Row[], widthMax: number = Infinity): number[] {
  const widths: number[] = []
  for (const row of rows)
    for (const [column, cell] of row.entries()) {
      const width = cellWidth(textOf(cell))
      widths[column] = Math.max(widths[column] ?? 0, width > widthMax ? 0 : width)
    }
  return widths
}

/** A value may have a million characters. Text that is too long to be padded is not worth measuring exactly. */
const cellWidth = (text: string): number =>
  text.length > PADDED_WIDTH_MAX ? text.length : displayWidth(text)

const widthOf = (widths: readonly number[]): number =>
  widths.reduce((sum, width) => sum + width, gap.length * (widths.length - 1))
