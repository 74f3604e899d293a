// Reads the rows of a CSV file as entries. This module and the CSV parser are loaded only for CSV imports.
//
// A row with more cells than the header is refused, because a delimiter in one of its cells may lack quotes. If the file has only `key`
// and `value`, a row may end with extra empty cells. The import cannot notice missing quotes in a row that also leaves out its last cells.
import { STORED_VALUE_BYTES_MAX } from '@quorate/protocol'
import { CsvError, parse } from 'csv-parse'
import { HintedError } from '../exit-code.ts'
import { escapedLineEnds, unescaped, withHexEscapes } from './backslash-escapes.ts'
import { type CellType, cellTypes, type DecimalMark, parseKeyCell, parseValueCell } from './csv-cells.ts'
import {
  CELLS_MAX,
  isHeader,
  type CsvLayout,
  type LayoutFlags,
  detectLayout,
  rowOptions,
  tooManyCells,
} from './csv-layout.ts'
import { paddingOfRows, unevenPadding } from './csv-padding.ts'
import { VersionDetector } from './csv-versions.ts'
import { CellWarnings } from './csv-warnings.ts'
import {
  AmbiguousEntryError,
  type Line,
  LINE_CHARACTERS_MAX,
  quoted,
  readLine,
  InvalidEntryError,
} from './entry.ts'
import { parseExpiry } from './expiry.ts'
import { codecOf, evictOf, type Field, fieldOf, isMissing } from './fields.ts'
import { type FileCodec, encodeStored } from './stored-value.ts'
import type { TimeZone } from './time-zone.ts'
import { declaredBytesOf } from './value-encoding.ts'

export interface CsvReadOptions extends LayoutFlags {
  /** The default codec and type for rows that do not specify them. */
  readonly codec: FileCodec
  readonly type?: CellType | undefined
  readonly decimal?: DecimalMark | undefined
  /** False if quotes are ordinary characters. `usesQuotes` can detect this. */
  readonly quotes?: boolean | undefined
  readonly backslashEscapes?: boolean | undefined
  /** The time zone for timestamps without an offset. */
  readonly timeZone?: TimeZone | undefined
  /** Reports a warning to the user, for example about an ignored column. */
  readonly note: (text: string) => void
}

/**
 * Yields the rows of each text chunk. The header must fit in the first chunk.
 * @throws HintedError if quotes are unbalanced or the file is truncated.
 */
export async function* readCsv(
  chunks: AsyncIterable<string>,
  options: CsvReadOptions,
): AsyncGenerator<Line[]> {
  let rows: CsvRowParser | null = null
  /** The header's line number, if the first chunk ends in the middle of that line. This is only valid if the file ends there too. */
  let openHeader: number | null = null
  for await (const text of options.backslashEscapes ? withHexEscapes(chunks) : chunks) {
    if (openHeader !== null && text !== '')
      throw new HintedError(
        `line ${openHeader} is too long for a header`,
        'check that the file has line breaks',
      )
    if (rows !== null) yield await rows.push(text)
    else {
      const layout = detectLayout(text, options, options.note)
      if (layout.lines > 0 && layout.characters === text.length && !endsLine(text)) openHeader = layout.lines
      rows = new CsvRowParser(layout, options)
      yield await rows.push(text.slice(layout.characters))
    }
  }
  if (rows !== null) yield await rows.push(null)
}

/**
 * Detects whether the file uses CSV quoting, or has quotes as ordinary characters:
 * - Files delimited by `,` or `;` always use quoting, so a stray quote is an error.
 * - Files delimited by a tab or `|` may not, because databases and scripts write them unquoted. Quoting is recognized by a cell that starts
 *   with a quote, as a spreadsheet would write it.
 */
export async function usesQuotes(chunks: AsyncIterable<string>, options: CsvReadOptions): Promise<boolean> {
  let layout: CsvLayout | null = null
  let previous = '\n'
  for await (const text of options.backslashEscapes ? withHexEscapes(chunks) : chunks) {
    layout ??= detectLayout(text, options, options.note)
    const { delimiter, paddedBy } = layout
    if (delimiter === ',' || delimiter === ';') return true
    if (options.backslashEscapes && delimiter === '\t') return false
    const searched = previous + (paddedBy === null ? text : text.replaceAll(' ', ''))
    if ([delimiter, '\n', '\r'].some((before) => searched.includes(`${before}"`))) return true
    previous = searched.slice(-1)
  }
  return false
}

const endsLine = (text: string): boolean => text.endsWith('\n') || text.endsWith('\r')

/** Matches the row count footer that `psql` prints. */
const ROW_COUNT = /^\(\d+ rows?\)$/
/** Matches an escape that PostgreSQL's COPY or MySQL writes. */
const ESCAPE = /\\[\\0bfnrtvN]|\\$/

/** A row as the parser passes it with the option `raw`. */
interface RawRow {
  readonly record: string[]
  readonly raw: string
}

class CsvRowParser {
  readonly #layout: CsvLayout
  readonly #options: CsvReadOptions
  readonly #parser: ReturnType<typeof parse>
  readonly #warnings: CellWarnings
  readonly #versions = new VersionDetector()
  /** The number of named columns, and the number of cells that a row needs to cover all of them. */
  readonly #namedColumns: number
  readonly #completeRowCells: number
  /** The unnamed columns before this one are ignored. Missing quotes cannot fill them, because they shift cells only to the right. */
  readonly #firstNamed: number
  #lines: Line[] = []
  /**
   * The line number at which the next row starts. The parser's own counter is unusable, because it treats a CRLF inside a cell as two
   * lines.
   */
  #line: number
  /** The most recent row, or null if it was empty. `isShort` means that it had too few cells. */
  #latest: { readonly line: number; readonly isShort: boolean } | null = null
  #hasLineEnd = true
  /** How many of the empty lines skipped by the parser have already been added to `#line`. */
  #emptyLines = 0

  constructor(layout: CsvLayout, options: CsvReadOptions) {
    this.#layout = layout
    this.#options = options
    this.#warnings = new CellWarnings(options.note)
    this.#namedColumns = layout.columns.filter((column) => column !== 'unnamed').length
    this.#completeRowCells = layout.columns.findLastIndex((column) => column !== 'unnamed') + 1
    this.#firstNamed = layout.columns.findIndex((column) => column !== 'unnamed')
    this.#line = layout.lines + 1
    this.#parser = parse({
      ...rowOptions,
      // MySQL does not escape a CR within a value.
      ...(options.backslashEscapes && { record_delimiter: ['\r\n', '\n'] }),
      quote: options.quotes === false ? null : '"',
      delimiter: layout.delimiter,
      trim: layout.paddedBy !== null,
      raw: layout.paddedBy === 'rows',
      max_record_size: LINE_CHARACTERS_MAX,
      // Skip empty lines for speed, because the parser creates an error object for each row with fewer cells than the first.
      skip_empty_lines: true,
      on_record: (row: string[] | RawRow) => (Array.isArray(row) ? this.#add(row) : this.#addPadded(row)),
    })
    // Ignore the event, because `push` receives the same error through its callback.
    this.#parser.on('error', () => undefined)
  }

  /** Returns the rows completed by this chunk. Pass null at the end of the file. */
  async push(text: string | null): Promise<Line[]> {
    const error = await new Promise<unknown>((resolve) =>
      text === null ? this.#parser.end(resolve) : this.#parser.write(text, resolve),
    )
    this.#countEmptyLines()
    if (error instanceof CsvError) throw malformedRowError(error, this.#line)
    if (error instanceof Error) throw error
    if (text === null && !this.#hasLineEnd) this.#checkLastRow()
    if (text !== null && text !== '') this.#hasLineEnd = endsLine(text)
    const lines = this.#lines
    this.#lines = []
    return lines
  }

  #countEmptyLines(): void {
    const skipped = this.#parser.info.empty_lines - this.#emptyLines
    if (skipped > 0) this.#latest = null
    this.#emptyLines += skipped
    this.#line += skipped
  }

  #addPadded({ record, raw }: RawRow): null {
    const { delimiter } = this.#layout
    this.#countEmptyLines()
    if (paddingOfRows(raw, delimiter).includes(false)) throw unevenPadding(`line ${this.#line}`, delimiter)
    return this.#add(record)
  }

  #add(cells: readonly string[]): null {
    this.#countEmptyLines()
    if (cells.length > CELLS_MAX) throw tooManyCells(this.#line)
    const isEmpty =
      cells.every((cell) => cell.trim() === '') || (cells.length === 1 && ROW_COUNT.test(cells[0] ?? ''))
    if (!isEmpty) this.#lines.push(this.#lineOf(cells))
    this.#latest = isEmpty ? null : { line: this.#line, isShort: cells.length < this.#completeRowCells }
    const lineEndsIn = this.#options.backslashEscapes ? escapedLineEnds : lineEnds
    this.#line += cells.reduce((lines, cell) => lines + lineEndsIn(cell), 1)
    return null
  }

  /**
   * Checks whether the last row is truncated. If it has all its cells but no final newline, only warn, because many programs omit that
   * newline.
   */
  #checkLastRow(): void {
    if (this.#latest === null) return
    const { line, isShort } = this.#latest
    if (isShort) throw truncatedError(line)
    this.#options.note(
      `the row in line ${line} has no trailing newline: if the file was cut off, its last cell may be incomplete`,
    )
  }

  /** A second header with different columns aborts the import, because every row after it would be misread. */
  #refuseHeader(cells: readonly string[]): never {
    const isSame = cells.every((cell, at) => [undefined, this.#layout.columns[at]].includes(fieldOf(cell)))
    if (isSame) throw new InvalidEntryError('the row repeats the header')
    throw new HintedError(
      `line ${this.#line} is a second header, and its columns differ from the first`,
      'import the two parts of the file separately',
    )
  }

  #lineOf(cells: readonly string[]): Line {
    const { columns, delimiter } = this.#layout
    const { codec, decimal, timeZone, note } = this.#options
    const given: Partial<Record<Field | 'other' | 'unnamed', string>> = {}
    for (const [at, cell] of cells.entries()) {
      const column = columns[at] ?? 'unnamed'
      if (column === 'unnamed' && cell === '') continue
      if (at < this.#firstNamed) this.#warnings.unnamedColumn()
      else given[column] = cell
    }
    const readKey = (): string => {
      // Detect a repeated header, as in concatenated files. An exported entry whose key is `key` and whose value is `value` does not match,
      // because its type cell holds a real type.
      if (isHeader(cells) && fieldOf(given.type ?? 'type') !== undefined) this.#refuseHeader(cells)
      const key = parseKeyCell(this.#contentOf('key', given.key ?? '', cells))
      if (this.#options.quotes === false && key.startsWith('"') && key.endsWith('"'))
        this.#warnings.quotedKey(this.#line)
      if (key !== key.trim()) note('some keys begin or end with whitespace, which is kept as part of the key')
      return key
    }
    return readLine(this.#line, readKey, () => {
      if (given.unnamed !== undefined)
        throw new InvalidEntryError(
          `${quoted(given.unnamed)} is outside the named columns: a cell that contains ${quoted(delimiter)} needs quotes`,
        )
      // Extra cells are ambiguous: with the columns `key,value,note`, the row `a,1,5,` could be the value `1,5` without a note, or the
      // value 1 with the note 5.
      if (cells.length > columns.length && this.#namedColumns > 2)
        throw new InvalidEntryError(
          `the row has ${cells.length} cells for ${columns.length} columns: put quotes around a cell with ${quoted(delimiter)}, or remove the ${quoted(delimiter)} at the end`,
        )
      if (given.value === undefined) throw new InvalidEntryError('the row ends before its value')
      given.value = this.#contentOf('value', given.value, cells)
      const value = declaredBytesOf(given, note) ?? this.#valueOf(given.value, typeIn(given.type))
      for (const field of ['ttlMs', 'ttlSeconds'] as const) {
        // Allow for thousands separators, because much of Europe writes a day as 86.400 seconds.
        const cell = given[field] ?? ''
        if (/^\s*\d+[.,]\d/.test(cell))
          given[field] = String(parseValueCell(cell, 'number', { delimiter, decimal }))
      }
      return {
        stored: encodeStored(value, codecOf(given, codec)),
        ...parseExpiry(given, timeZone),
        ...evictOf(given, note),
      }
    })
  }

  /**
   * Returns a key or value with its backslash escapes decoded. Without `backslashEscapes`, it warns or throws if the cell seems to contain any.
   * @throws InvalidEntryError
   */
  #contentOf(field: 'key' | 'value', cell: string, row: readonly string[]): string {
    const { backslashEscapes, quotes } = this.#options
    // Reject oversized cells early, because later steps are slow on them. An escaped byte takes up to four characters, and text may have a
    // leading apostrophe.
    if (cell.length > (backslashEscapes ? 4 : 1) * STORED_VALUE_BYTES_MAX + 1)
      throw new InvalidEntryError(
        `the ${field} is too long: the limit for a value is ${STORED_VALUE_BYTES_MAX} bytes`,
      )
    const isPlainTsv = quotes === false && this.#layout.delimiter === '\t'
    if (isPlainTsv && cell === 'NULL') this.#warnings.nullAsText(this.#line)
    if (backslashEscapes && cell === '\\N') throw new InvalidEntryError(`the ${field} is NULL`)
    if (backslashEscapes) return unescaped(cell)
    // An export has the column `type`, and may have `\N` as a text.
    const hasNull = row.includes('\\N') && !this.#layout.columns.includes('type')
    const [escape] = (isPlainTsv || hasNull ? ESCAPE.exec(cell) : null) ?? []
    if (escape === undefined) return cell
    if (hasNull)
      throw new AmbiguousEntryError(
        `the row has \\N, as PostgreSQL's COPY and MySQL write NULL, but ${escape} in its ${field} would be read literally`,
        'add --backslash-escapes; if the backslashes are ordinary characters, add a column "type"',
      )
    this.#warnings.keptBackslash(this.#line, escape)
    return cell
  }

  #valueOf(cell: string, ownType: CellType | undefined): string | number {
    const { decimal } = this.#options
    const type = ownType ?? this.#options.type
    const value = parseValueCell(cell, type, { delimiter: this.#layout.delimiter, decimal })
    if (type === undefined) this.#warnings.guessedType(this.#line, cell, value, decimal)
    if (type === undefined && decimal === undefined) this.#versions.add(this.#line, cell, value)
    return value
  }
}

function lineEnds(cell: string): number {
  let count = 0
  for (const pattern = /\r\n|\n|\r/g; pattern.test(cell);) count += 1
  return count
}

function typeIn(cell: string = ''): CellType | undefined {
  if (isMissing(cell)) return undefined
  const name = cell.trim().toLowerCase()
  const type = cellTypes.find((one) => one === name)
  if (type === undefined && name !== '')
    throw new InvalidEntryError(`type must be text or number, got ${quoted(cell)}`)
  return type
}

/** A truncated row is an error, because it may have lost its expiry time or digits of its value. */
const truncatedError = (line: number): HintedError =>
  new HintedError(
    `the file seems cut off in line ${line}: the row has missing cells and no trailing newline`,
    'export or copy the file again; if the row is complete, add a newline',
  )

/** A stray quote makes all later row boundaries unreliable, so this error aborts the whole import. */
function malformedRowError({ code, index }: CsvError, line: number): HintedError {
  if (typeof index === 'number' && index >= CELLS_MAX) return tooManyCells(line)
  if (code === 'CSV_MAX_RECORD_SIZE')
    return new HintedError(
      `the row in line ${line} exceeds the limit of ${LINE_CHARACTERS_MAX} bytes`,
      'check that each quote in this row is closed',
    )
  if (code === 'CSV_QUOTE_NOT_CLOSED')
    return new HintedError(
      `the row in line ${line} is unterminated: the file is cut off, or a quote is not closed`,
      'export or copy the file again, or correct this row; if quotes are ordinary characters in this file, add --no-quotes',
    )
  return new HintedError(
    `the row in line ${line} has a quote in the middle of a cell`,
    `put the whole cell between quotes, and double each quote in it: "5"" disk". If quotes are ordinary characters in this file, add --no-quotes; if PostgreSQL's COPY or MySQL wrote it, add --backslash-escapes`,
  )
}
