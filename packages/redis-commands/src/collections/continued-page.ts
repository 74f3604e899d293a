// A page that exceeds one row continues in overflow rows, which have consecutive page numbers (docs/internals/collections.md, "Large
// members"). Its first row is `CONTINUED_ROW | firstOverflow u48 | overflowCount u32 | bytes`, and the others are `OVERFLOW_ROW | bytes`.
import { CONTINUED_ROW, OVERFLOW_ROW } from '@quorate/protocol'
import { UNREADABLE_PAGE } from '../formats/page.ts'

const COUNT_AT = 7
const FIRST_HEADER_BYTES = COUNT_AT + 4
const OVERFLOW_HEADER = Buffer.of(OVERFLOW_ROW)

/** The page numbers of a page's overflow rows. */
export interface Overflow {
  readonly first: number
  readonly count: number
}

/** Returns null if the row is a whole page. */
export function overflowOf(row: Buffer): Overflow | null {
  if (row[0] !== CONTINUED_ROW) return null
  if (row.length < FIRST_HEADER_BYTES) throw UNREADABLE_PAGE
  return { first: row.readUIntLE(1, 6), count: row.readUInt32LE(COUNT_AT) }
}

/** The page must be longer than `rowBytes`. */
export const overflowCountOf = (page: Buffer, rowBytes: number): number =>
  Math.ceil((page.length - (rowBytes - FIRST_HEADER_BYTES)) / (rowBytes - OVERFLOW_HEADER.length))

/** Returns the first row, followed by the overflow rows. */
export function splitIntoRows(page: Buffer, rowBytes: number, { first, count }: Overflow): Buffer[] {
  const header = Buffer.alloc(FIRST_HEADER_BYTES)
  header[0] = CONTINUED_ROW
  header.writeUIntLE(first, 1, 6)
  header.writeUInt32LE(count, COUNT_AT)
  let end = 0
  return Array.from({ length: 1 + count }, (_, index) => {
    const [start, before] = [end, index === 0 ? header : OVERFLOW_HEADER]
    end += rowBytes - before.length
    return Buffer.concat([before, page.subarray(start, end)])
  })
}

export const joinRows = (rows: readonly Buffer[]): Buffer =>
  Buffer.concat(
    rows.map((row, index) => row.subarray(index === 0 ? FIRST_HEADER_BYTES : OVERFLOW_HEADER.length)),
  )
