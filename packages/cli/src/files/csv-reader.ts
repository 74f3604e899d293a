// Reads the rows of a CSV file as entries. Only an import of CSV loads this module, and the parser with it.
import type { CodecName } from '@quorate/client'
import { limits } from '@quorate/protocol'
import { CsvError, parse } from 'csv-parse'
import { HintedError } from '../exit-code.ts'
import { escapedLineEnds, unescaped, withHexEscapes } from './backslash-escapes.ts'
import { type CellType, cellTypes, type DecimalMark, parseKeyCell, parseValueCell } from './csv-cells.ts'
import {
  CELLS_MAX,
  isHeader,
  type Layout,
  type LayoutFlags,
  detectLayout,
  rowOptions,
  tooManyCells,
} from './csv-layout.ts'
import { CellWarnings } from './csv-warnings.ts'
import { type Line, LINE_CHARACTERS_MAX, quoted, readLine, InvalidEntryError } from './entry.ts'
import { parseExpiry } from './expiry.ts'
import { codecOf, evictOf, type Field, fieldOf, isMissing } from './fields.ts'
import { encodeStored } from './stored-value.ts'
import type { TimeZone } from './time-zone.ts'

export interface CsvReadOptions extends LayoutFlags {
  /** The codec, and the type, of rows that name none. */
  readonly codec: CodecName
  readonly type?: CellType | undefined
  readonly decimal?: DecimalMark | undefined
  /** False if a quote is an ordinary character. `usesQuotes` finds that out. */
  readonly quotes?: boolean | undefined
  readonly backslashEscapes?: boolean | undefined
  /** The zone of times that name none. */
  readonly timeZone?: TimeZone | undefined
  /** Warns the user, for example of a column that is not read. */
  readonly note: (text: string) => void
}

/** Yields the rows of each piece of text. The first piece has to hold the header. @throws HintedError if quotes do not pair up, or the file is cut off. */
export async function* readCsv(
  chunks: AsyncIterable<string>,
  options: CsvReadOptions,
): AsyncGenerator<Line[]> {
  let rows: CsvRowParser | null = null
  /** The line of a header that the first piece ends in. Only the end of the file may follow it. */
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
 * Resolves with false if a quote is an ordinary character in this file. Databases and scripts put tabs or `|` between cells without any
 * quoting, and a spreadsheet that writes a quote at all also begins a cell with one. With `,` and `;` a stray quote is a mistake.
 */
export async function usesQuotes(chunks: AsyncIterable<string>, options: CsvReadOptions): Promise<boolean> {
  let layout: Layout | null = null
  let previous = '\n'
  for await (const text of options.backslashEscapes ? withHexEscapes(chunks) : chunks) {
    layout ??= detectLayout(text, options, options.note)
    const { delimiter, isPadded } = layout
    if (delimiter === ',' || delimiter === ';') return true
    if (options.backslashEscapes && delimiter === '\t') return false
    const searched = previous + (isPadded ? text.replaceAll(' ', '') : text)
    if ([delimiter, '\n', '\r'].some((before) => searched.includes(`${before}"`))) return true
    previous = searched.slice(-1)
  }
  return false
}

const endsLine = (text: string): boolean => text.endsWith('\n') || text.endsWith('\r')

/** The last line of what `psql` prints. */
const ROW_COUNT = /^\(\d+ rows?\)$/

class CsvRowParser {
  readonly #layout: Layout
  readonly #options: CsvReadOptions
  readonly #parser: ReturnType<typeof parse>
  readonly #warnings: CellWarnings
  /** How many columns have a name, and how many cells a row needs to reach the last of those. */
  readonly #namedColumns: number
  readonly #completeRowCells: number
  #lines: Line[] = []
  /** The line in which the next row begins. The parser's own count takes a CRLF within a cell for two lines. */
  #line: number
  /** The latest row; null if it is empty. A short row lacks cells. */
  #latest: { readonly line: number; readonly isShort: boolean } | null = null
  #hasLineEnd = true
  /** The empty lines that the parser has skipped, as far as `#line` includes them. */
  #emptyLines = 0

  constructor(layout: Layout, options: CsvReadOptions) {
    this.#layout = layout
    this.#options = options
    this.#warnings = new CellWarnings(options.note)
    this.#namedColumns = layout.columns.filter((column) => column !== 'unnamed').length
    this.#completeRowCells = layout.columns.findLastIndex((column) => column !== 'unnamed') + 1
    this.#line = layout.lines + 1
    this.#parser = parse({
      ...rowOptions,
      // MySQL does not escape a CR within a value.
      ...(options.backslashEscapes && { record_delimiter: ['\r\n', '\n'] }),
      quote: options.quotes === false ? null : '"',
      delimiter: layout.delimiter,
      trim: layout.isPadded,
      max_record_size: LINE_CHARACTERS_MAX,
      // The parser makes an error object for each row with fewer cells than the first, which is slow.
      skip_empty_lines: true,
      on_record: (cells: string[]) => this.#add(cells),
    })
    // `push` gets the same error.
    this.#parser.on('error', () => undefined)
  }

  /** Returns the rows that end in this text; null is the end of the file. */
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

  /** Many programs write no line end behind the last row, so a row with all its cells may be whole or cut off. */
  #checkLastRow(): void {
    if (this.#latest === null) return
    const { line, isShort } = this.#latest
    if (isShort) throw truncatedError(line)
    this.#options.note(
      `the row in line ${line} has no trailing newline: if the file was cut off, its last cell may be incomplete`,
    )
  }

  /** Behind a header with other columns, every row would be read wrongly, so such a header ends the whole import. */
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
      if (column !== 'unnamed' || cell !== '') given[column] = cell
    }
    const readKey = (): string => {
      // Files that were joined repeat their header. An export's entry `key` has a type, and the header has none.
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
      // Under `key,value,note`, the row `a,1,5,` is the value `1,5` without a note as well as the value 1 with the note 5.
      if (cells.length > columns.length && this.#namedColumns > 2)
        throw new InvalidEntryError(
          `the row has ${cells.length} cells for ${columns.length} columns: put quotes around a cell with ${quoted(delimiter)}, or remove the ${quoted(delimiter)} at the end`,
        )
      if (given.value === undefined) throw new InvalidEntryError('the row ends before its value')
      const value = this.#valueOf(this.#contentOf('value', given.value, cells), typeIn(given.type))
      for (const field of ['ttlMs', 'ttlSeconds'] as const) {
        // Much of Europe writes a day as 86.400 seconds.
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

  /** Returns a key or value without its backslash escapes, or warns if it seems to have some. @throws UnfitError */
  #contentOf(field: 'key' | 'value', cell: string, row: readonly string[]): string {
    const { backslashEscapes, quotes } = this.#options
    // An escape has up to four characters for a byte, and an apostrophe may stand before a text. Later steps are slow on longer cells.
    if (cell.length > (backslashEscapes ? 4 : 1) * limits.valueBytes + 1)
      throw new InvalidEntryError(
        `the ${field} is too long: the limit for a value is ${limits.valueBytes} bytes`,
      )
    const isPlainTsv = quotes === false && this.#layout.delimiter === '\t'
    if (isPlainTsv && cell === 'NULL') this.#warnings.nullAsText(this.#line)
    if (backslashEscapes && cell === '\\N') throw new InvalidEntryError(`the ${field} is NULL`)
    if (backslashEscapes) return unescaped(cell)
    if (isPlainTsv || row.includes('\\N')) this.#warnings.keptBackslashes(this.#line, cell)
    return cell
  }

  #valueOf(cell: string, ownType: CellType | undefined): string | number {
    const { decimal } = this.#options
    const type = ownType ?? this.#options.type
    const value = parseValueCell(cell, type, { delimiter: this.#layout.delimiter, decimal })
    if (type === undefined) this.#warnings.guessedType(this.#line, cell, value, decimal)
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

/** Such a row may have lost its deadline, or digits of its value. */
const truncatedError = (line: number): HintedError =>
  new HintedError(
    `the file seems cut off in line ${line}: the row has missing cells and no trailing newline`,
    'export or copy the file again; if the row is complete, add a newline',
  )

/** Behind a stray quote nobody can tell where rows begin, so the fault ends the whole import. */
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
