// Detects a CSV file's delimiter, columns and first data row from the start of the file (docs/operations/files.md, "CSV").
//
// The header may name the columns in any order and letter case. Empty rows, a `sep=` line and titles above the header are skipped.
import { CsvError, type Options, parse } from 'csv-parse/sync'
import { HintedError, UsageError } from '../exit-code.ts'
import { paddingOfRows, unevenPadding } from './csv-padding.ts'
import { quoted } from './entry.ts'
import { type Field, fieldOf, EXPIRY_FIELDS, resemblesExpiryField } from './fields.ts'

export interface LayoutFlags {
  readonly delimiter?: string | undefined
  /** The column names, for a file whose header is missing or uses different names. */
  readonly columns?: readonly string[] | undefined
  readonly skipLines?: number | undefined
}

export interface CsvLayout {
  readonly delimiter: string
  /** `other` marks a column with an unrecognized name. After the first named column, the cells of an `unnamed` one must be empty. */
  readonly columns: readonly (Field | 'other' | 'unnamed')[]
  /**
   * What shows that spaces follow the delimiters, as in `key, value`; null if none do. Such spaces are trimmed from the cells. If only the
   * first rows show them, every later row must have them too.
   */
  readonly paddedBy: 'header' | 'rows' | null
  /** The offset of the first data row, in lines and in characters. */
  readonly lines: number
  readonly characters: number
}

/** Matches Excel's column limit. Without a limit, one line could hold millions of empty cells and take gigabytes of memory. */
export const CELLS_MAX = 16_384

/** If a row has more than `CELLS_MAX` cells, the parser puts the remainder into one extra cell. */
export const rowOptions: Options = {
  record_delimiter: ['\r\n', '\n', '\r'],
  relax_column_count: true,
  ignore_last_delimiters: CELLS_MAX + 1,
}

export const tooManyCells = (line: number): HintedError =>
  new HintedError(
    `the row in line ${line} has more than ${CELLS_MAX} cells`,
    'put quotes around a value that contains the delimiter, and check that the file has line breaks',
  )

const DELIMITERS = [',', ';', '\t', '|']
/** How many lines are searched for a header, and how many rows are sampled to detect the delimiter. */
const LINES_MAX = 20
/** Parser options for files in which a quote can be an ordinary character. */
const STRAY_QUOTES: Options = { relax_quotes: true }
/** Parser options for files in which a space can precede the quote of a cell. */
const PADDED: Options = { trim: true }

/**
 * `head` is the start of the file's text.
 * @throws UsageError if the layout is ambiguous or cannot be detected.
 */
export function detectLayout(head: string, flags: LayoutFlags, note: (text: string) => void): CsvLayout {
  const all = head.match(/[^\r\n]*(?:\r\n|\n|\r)|[^\r\n]+/g) ?? []
  // By Excel's convention, a first line such as `sep=;` declares the delimiter.
  const [, declaredDelimiter] = /^"?sep=(.)"?[,;\t]*[\r\n]*$/i.exec(all[0] ?? '') ?? []
  const skipped = Math.max(flags.skipLines ?? 0, declaredDelimiter === undefined ? 0 : 1)
  if (skipped >= all.length && flags.skipLines !== undefined)
    throw new UsageError(`--skip-lines ${skipped} skips too many lines to detect the file's layout`)
  const named = flags.delimiter ?? declaredDelimiter
  const delimiters = named === undefined ? DELIMITERS : [named]
  const offsetAfter = (lines: number) => ({ lines, characters: all.slice(0, lines).join('').length })
  const lines = all.slice(skipped)
  const first = lines.findIndex((line) => /[^\s,;|"]/.test(line))
  if (first === -1)
    return { delimiter: ',', columns: ['key', 'value'], paddedBy: null, ...offsetAfter(skipped) }
  // With --columns every line is an entry, unless the first one is clearly a header.
  for (const [at, line] of lines.slice(0, first + (flags.columns === undefined ? LINES_MAX : 1)).entries()) {
    const delimiter = delimiters.find((one) => isHeader(parseRows(line, one, { trim: true })[0] ?? []))
    if (delimiter === undefined) continue
    if (at > first) note(`the header is line ${skipped + at + 1}; the lines above it are ignored`)
    const [names = []] = parseRows(line, delimiter, { trim: true })
    if (names.length > CELLS_MAX) throw tooManyCells(skipped + at + 1)
    const columns = columnsOf(flags.columns ?? names, note)
    const isPadded = line.replaceAll(/"[^"]*"/g, '""').includes(`${delimiter} `)
    if (!isPadded && shareOfPaddedRows(lines.slice(at + 1).join(''), delimiter) > 1 / 2)
      throw unevenPadding(`the header in line ${skipped + at + 1}`, delimiter)
    return { delimiter, columns, paddedBy: isPadded ? 'header' : null, ...offsetAfter(skipped + at + 1) }
  }
  const text = lines.join('')
  const cells = flags.columns?.length ?? 2
  const delimiter =
    named ??
    detectDelimiter(text, cells, {}) ??
    detectDelimiter(text, cells, PADDED) ??
    detectDelimiter(text, cells, STRAY_QUOTES)
  const isPadded = delimiter !== undefined && shareOfPaddedRows(text, delimiter) >= 1 / 2
  if (
    delimiter === undefined ||
    (flags.columns === undefined &&
      !beginsWithPairs(parseRows(text, delimiter, { ...STRAY_QUOTES, trim: isPadded })))
  )
    throw noHeader(lines[first] ?? '', skipped + first + 1, flags)
  const columns = columnsOf(flags.columns ?? ['key', 'value'], note)
  return { delimiter, columns, paddedBy: isPadded ? 'rows' : null, ...offsetAfter(skipped) }
}

/** Nobody types a space after a tab, so such a space belongs to its cell. */
function shareOfPaddedRows(text: string, delimiter: string): number {
  const rows = delimiter === '\t' ? [] : paddingOfRows(text, delimiter)
  return rows.filter(Boolean).length / Math.max(1, rows.length)
}

export function isHeader(cells: readonly string[]): boolean {
  const named = cells.map((cell) => fieldOf(cell))
  return named.includes('key') && named.includes('value')
}

/** Returns the first rows. A parse error just ends the list, because the text may be cut off in the middle of a cell. */
function parseRows(text: string, delimiter: string, options: Options): string[][] {
  const rows: string[][] = []
  const keep = (cells: string[]): null => {
    if (cells.some((cell) => cell.trim() !== '')) rows.push(cells)
    return null
  }
  try {
    parse(text, {
      ...rowOptions,
      ...options,
      delimiter,
      skip_empty_lines: true,
      to: LINES_MAX,
      on_record: keep,
    })
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
  }
  return rows
}

/** Returns the delimiter that splits most rows into `cells` cells, if there is exactly one. For example, `a;1,5` is ambiguous. */
function detectDelimiter(text: string, cells: number, options: Options): string | undefined {
  const [only, other] = DELIMITERS.filter((delimiter) => {
    const rows = parseRows(text, delimiter, options)
    return rows.filter(({ length }) => length === cells).length * 2 > rows.length
  })
  return other === undefined ? only : undefined
}

/**
 * Returns true if the first row is data rather than a header, because its key has the same shape as the second row's key: `user:7` and
 * `user:ada`, or `k1` and `k2`.
 */
function beginsWithPairs([first = [], second = []]: readonly string[][]): boolean {
  return first.length === 2 && shapeOf(first) !== null && shapeOf(first) === shapeOf(second)
}

const shapeOf = ([key = '']: readonly string[]): string | null =>
  /^[^\s:]+:/.exec(key)?.[0] ?? (/\d/.test(key) ? key.replaceAll(/\d+/g, '0') : null)

function noHeader(text: string, line: number, { columns }: LayoutFlags): UsageError {
  const shown = `line ${line} is ${quoted(text.trimEnd())}`
  if (columns !== undefined)
    return new UsageError(
      `cannot detect a delimiter that gives ${columns.length} columns: ${shown}`,
      `name every column in --columns, and add for example --delimiter ';'`,
    )
  return new UsageError(
    `no header with key and value columns found: ${shown}`,
    `list the columns in order with --columns key,value; if this line is a header, add --skip-lines ${line}`,
  )
}

function columnsOf(names: readonly string[], note: (text: string) => void): CsvLayout['columns'] {
  const columns = names.map((name) => {
    const field = fieldOf(name)
    if (field !== undefined) return field
    if (name === '') return 'unnamed'
    if (resemblesExpiryField(name))
      throw new UsageError(
        `the column ${quoted(name)} looks like an expiry but is not recognized, so the entries would never expire`,
        `rename it to ${EXPIRY_FIELDS} in the file or with --columns, or skip it with - in --columns`,
      )
    if (name !== '-') note(`the column ${quoted(name)} is ignored`)
    return 'other'
  })
  const duplicate = columns.find(
    (one, at) => one !== 'other' && one !== 'unnamed' && columns.indexOf(one) < at,
  )
  if (duplicate !== undefined)
    throw new UsageError(`two columns are called ${duplicate}`, 'name the columns with --columns')
  if (!isHeader(columns))
    throw new UsageError('--columns must name key and value', 'for example: --columns key,-,value,ttl')
  return columns
}
