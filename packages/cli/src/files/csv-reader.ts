// Reads the rows of a CSV file as entries. Only an import of CSV loads this module, and the parser with it.
import type { CodecName } from '@quorate/client'
import { CsvError, parse } from 'csv-parse'
import { HintedError } from '../exit-code.ts'
import { type CellType, cellTypes, type DecimalMark, keyInCell, valueInCell } from './csv-cells.ts'
import { isHeader, type Layout, type LayoutFlags, layoutOf, rowOptions } from './csv-layout.ts'
import { type Line, LINE_CHARACTERS_MAX, quoted, readLine, UnfitError } from './entry.ts'
import { codecOf, evictOf, type Field, fieldOf, lifeOf } from './fields.ts'
import { storedOf } from './stored-value.ts'

export interface CsvReading extends LayoutFlags {
  /** The codec, and the type, of rows that name none. */
  readonly codec: CodecName
  readonly type?: CellType | undefined
  readonly decimal?: DecimalMark | undefined
  /** Warns the user, for example of a column that is not read. */
  readonly note: (text: string) => void
}

/** Yields the rows of each piece of text. The first piece has to hold the header. @throws HintedError if quotes do not pair up, or the file is cut off. */
export async function* readCsv(texts: AsyncIterable<string>, reading: CsvReading): AsyncGenerator<Line[]> {
  let rows: Rows | null = null
  for await (const text of texts) {
    if (rows !== null) yield await rows.take(text)
    else {
      const layout = layoutOf(text, reading, reading.note)
      rows = new Rows(layout, reading)
      yield await rows.take(text.slice(layout.characters))
    }
  }
  if (rows !== null) yield await rows.take(null)
}

class Rows {
  readonly #layout: Layout
  readonly #reading: CsvReading
  readonly #parser: ReturnType<typeof parse>
  #lines: Line[] = []
  /** The line in which the next row begins. The parser's own count takes a CRLF within a cell for two lines. */
  #line: number
  /** The latest row; null if it is empty. A short row lacks cells. */
  #latest: { readonly line: number; readonly isShort: boolean } | null = null
  #hasLineEnd = true

  constructor(layout: Layout, reading: CsvReading) {
    this.#layout = layout
    this.#reading = reading
    this.#line = layout.lines + 1
    this.#parser = parse({
      ...rowOptions,
      delimiter: layout.delimiter,
      trim: layout.isPadded,
      max_record_size: LINE_CHARACTERS_MAX,
      on_record: (cells: string[]) => this.#add(cells),
    })
    // `take` gets the same error.
    this.#parser.on('error', () => undefined)
  }

  /** Returns the rows that end in this text; null is the end of the file. */
  async take(text: string | null): Promise<Line[]> {
    const error = await new Promise<unknown>((resolve) =>
      text === null ? this.#parser.end(resolve) : this.#parser.write(text, resolve),
    )
    if (error instanceof CsvError) throw brokenRow(error, this.#line)
    if (error instanceof Error) throw error
    if (text === null && !this.#hasLineEnd) this.#checkLastRow()
    if (text !== null && text !== '') this.#hasLineEnd = text.endsWith('\n') || text.endsWith('\r')
    const lines = this.#lines
    this.#lines = []
    return lines
  }

  #add(cells: readonly string[]): null {
    const isEmpty = cells.every((cell) => cell.trim() === '')
    if (!isEmpty) this.#lines.push(this.#lineOf(cells))
    const isShort = this.#layout.columns.some((column, at) => at >= cells.length && column !== 'unnamed')
    this.#latest = isEmpty ? null : { line: this.#line, isShort }
    this.#line += cells.reduce((lines, cell) => lines + (cell.match(/\r\n|\n|\r/g)?.length ?? 0), 1)
    return null
  }

  /** Many programs write no line end behind the last row, so a row with all its cells may be whole or cut off. */
  #checkLastRow(): void {
    if (this.#latest === null) return
    const { line, isShort } = this.#latest
    if (isShort) throw cutOff(line)
    this.#reading.note(
      `the row in line ${line} has no line end: if the file was cut off, its last cell is not whole`,
    )
  }

  /** Behind a header with other columns, every row would be read wrongly, so such a header ends the whole import. */
  #refuseHeader(cells: readonly string[]): never {
    const isSame = cells.every((cell, at) => [undefined, this.#layout.columns[at]].includes(fieldOf(cell)))
    if (isSame) throw new UnfitError('the row repeats the header')
    throw new HintedError(
      `line ${this.#line} is a second header, with other columns than the first`,
      'import the two parts of the file separately',
    )
  }

  #lineOf(cells: readonly string[]): Line {
    const { columns, delimiter } = this.#layout
    const { codec, type, decimal, note } = this.#reading
    const given: Partial<Record<Field | 'other' | 'unnamed', string>> = {}
    for (const [at, cell] of cells.entries()) {
      const column = columns[at] ?? 'unnamed'
      if (column !== 'unnamed' || cell !== '') given[column] = cell
    }
    const readKey = (): string => {
      // Files that were joined repeat their header. An export's entry `key` has a type, and the header has none.
      if (isHeader(cells) && fieldOf(given.type ?? 'type') !== undefined) this.#refuseHeader(cells)
      const key = keyInCell(given.key ?? '')
      if (key !== key.trim()) note('some keys begin or end with a blank, which stays a part of the key')
      return key
    }
    return readLine(this.#line, readKey, () => {
      if (given.unnamed !== undefined)
        throw new UnfitError(
          `${quoted(given.unnamed)} is in no column: a cell with ${quoted(delimiter)} needs quotes`,
        )
      // Under `key,value,note`, the row `a,1,5,` is the value `1,5` without a note as well as the value 1 with the note 5.
      if (cells.length > columns.length && columns.filter((column) => column !== 'unnamed').length > 2)
        throw new UnfitError(
          `the row has ${cells.length} cells for ${columns.length} columns: put quotes around a cell with ${quoted(delimiter)}, or remove the ${quoted(delimiter)} at the end`,
        )
      if (given.value === undefined) throw new UnfitError('the row ends before its value')
      const value = valueInCell(given.value, typeIn(given.type) ?? type, { delimiter, decimal })
      for (const field of ['ttlMs', 'ttlSeconds'] as const) {
        // Much of Europe writes a day as 86.400 seconds.
        const cell = given[field] ?? ''
        if (/^\s*\d+[.,]\d/.test(cell))
          given[field] = String(valueInCell(cell, 'number', { delimiter, decimal }))
      }
      return { stored: storedOf(value, codecOf(given, codec)), ...lifeOf(given), ...evictOf(given) }
    })
  }
}

function typeIn(cell: string = ''): CellType | undefined {
  const name = cell.trim().toLowerCase()
  const type = cellTypes.find((one) => one === name)
  if (type === undefined && name !== '') throw new UnfitError(`type is text or number, not ${quoted(cell)}`)
  return type
}

/** Such a row may have lost its deadline, or digits of its value. */
const cutOff = (line: number): HintedError =>
  new HintedError(
    `the file seems cut off in line ${line}: the row lacks cells and a line end`,
    'export or copy the file again; if the row is whole, add a line end',
  )

/** Behind a stray quote nobody can tell where rows begin, so the fault ends the whole import. */
function brokenRow({ code }: CsvError, line: number): HintedError {
  if (code === 'CSV_QUOTE_NOT_CLOSED' || code === 'CSV_MAX_RECORD_SIZE')
    return new HintedError(
      `the row in line ${line} does not end: the file is cut off, or a quote is not closed`,
      'export or copy the file again, or correct this row',
    )
  return new HintedError(
    `the row in line ${line} has a quote in the middle of a cell`,
    'put the whole cell between quotes, and double each quote in it: "5"" disk"',
  )
}
