// Writes strings and numbers as CSV that survives a round trip through a spreadsheet unchanged.
//
// An export always writes the column `type`, and the column `evict` only if an entry needs it. To find that out, it may scan twice in a
// cluster that has locks or other entries with `evict: false`. It puts an apostrophe before a key or text that looks like a number or
// begins with `=`, `+`, `-`, `@`, a tab or a line break, so that a spreadsheet neither converts nor runs it.
import { isUtf8 } from 'node:buffer'
import {
  formatNumberCell,
  escapeTextCell,
  type CellStyle,
  type CellType,
  parseValueCell,
} from './csv-cells.ts'
import { type Format, InvalidEntryError, CSV_VALUE_BYTES_MAX } from './entry.ts'
import { formatLossless, type ValueSerializer } from './stored-value.ts'

/** Without a byte-order mark, Excel reads the file in the Windows code page. */
const BYTE_ORDER_MARK = '\ufeff'

const inQuotes = (cell: string): string => `"${cell.replaceAll('"', '""')}"`

/** The `evict` column is only added when needed, because existing programs rely on the five-column layout. */
export function csvFormat({ delimiter, decimal = 'point' }: CellStyle, hasEvictColumn: boolean): Format {
  const row = (...cells: string[]): string => `${cells.join(delimiter)}\r\n`
  const notation: ValueSerializer<{ readonly cell: string; readonly type: CellType }> = {
    write: (value) => {
      if (typeof value === 'string') return { cell: escapeTextCell(value), type: 'text' }
      if (typeof value === 'number') return { cell: formatNumberCell(value, decimal), type: 'number' }
      throw new InvalidEntryError('the value is neither a string nor a number')
    },
    read: ({ cell, type }) => parseValueCell(cell, type, { delimiter }),
  }
  return {
    head:
      BYTE_ORDER_MARK +
      row('key', 'value', 'type', 'expiresAt', 'codec', ...(hasEvictColumn ? ['evict'] : [])),
    lineOf: ({ key, stored, expiresAt, evict }) => {
      if (!isUtf8(key)) throw new InvalidEntryError('CSV cannot hold a binary key')
      const value = formatLossless(stored, notation)
      if (value === null) throw new InvalidEntryError('CSV can hold only strings and numbers')
      if (evict === false && !hasEvictColumn)
        throw new InvalidEntryError(
          'the entry has evict: false, but the export started without an evict column: run the export again',
        )
      const { cell, type } = value.written
      const written = type === 'text' || cell.includes(delimiter) ? inQuotes(cell) : cell
      if (Buffer.byteLength(written) > CSV_VALUE_BYTES_MAX)
        throw new InvalidEntryError('the value has too many quotes for a row of CSV')
      return row(
        inQuotes(escapeTextCell(Buffer.from(key).toString())),
        written,
        type,
        // Use ISO 8601, which spreadsheets do not modify. They would round a Unix timestamp in ms.
        expiresAt === undefined ? '' : new Date(expiresAt).toISOString(),
        value.codec === 'msgpack' ? '' : value.codec,
        ...(hasEvictColumn ? [evict === false ? 'false' : ''] : []),
      )
    },
  }
}
