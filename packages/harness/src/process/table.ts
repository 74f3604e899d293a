// Tables of text, for the controls and the benchmarks.

/** A cell that is a figure, or the dash in the place of one. */
const NUMERIC = /^[-\d]/

/** Makes each column as wide as its widest cell. Columns of figures stand to the right, the others to the left. */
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
