// Tells spaces that only follow the delimiters, as in `a, 1`, from spaces that belong to the cells (docs/operations/files.md, "CSV").
//
// People and a few tools write such padding in every row. Spreadsheets and databases write none, and do not quote a text that begins with a
// space.
import { HintedError } from '../exit-code.ts'

/** The last quote may be missing, because the text may be cut off within a cell. */
const QUOTED = /"[^"]*"?/g

/** Returns, for each row of the text that has content after a delimiter, whether a space precedes all such content. */
export function paddingOfRows(text: string, delimiter: string): boolean[] {
  return text
    .replaceAll(QUOTED, '""')
    .split(/[\r\n]+/)
    .map((row) => row.split(delimiter).filter((cell, at) => at > 0 && cell.trim() !== ''))
    .filter((cells) => cells.length > 0)
    .map((cells) => cells.every((cell) => cell.startsWith(' ')))
}

export const unevenPadding = (what: string, delimiter: string): HintedError =>
  new HintedError(
    `${what} has no space after ${JSON.stringify(delimiter)}, but other rows do: the spaces may or may not belong to the cells`,
    'write the space in every line or in none, and put quotes around a cell that begins with a space',
  )
