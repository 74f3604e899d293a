// Formats plain-text tables for the `controls` command and the benchmarks.

/** Matches a numeric cell, or a dash that marks a missing number. */
const NUMERIC = /^[-\d]/

/** Pads each column to its widest cell. Numeric columns are right-aligned, and the others are left-aligned. */
export function formatTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const columns = header.map((title, column) => {
    const cells = rows.map((row) => row[column] ?? '')
    const width = Math.max(title.length, ...cells.map(({ length }) => length))
    return { width, isNumeric: cells.every((cell) => NUMERIC.test(cell)) }
  })
  const line = (row: readonly string[]): string =>
    columns
      .map(({ width, isNumeric }, column) => {
        const cell = row[column] ?? ''
        return isNumeric ? cell.padStart(width) : cell.padEnd(width)
      })
      .join('  ')
      .trimEnd()
  return [header, columns.map(({ width }) => '-'.repeat(width)), ...rows].map(line).join('\n')
}
