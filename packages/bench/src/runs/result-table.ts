// The result table of a named run that judges no targets (otherwise see stat.ts).
// Each row is also reported as soon as it is known, so that a run that fails later loses nothing.
import { formatTable, printLine, progress } from '@quorate/harness'
import { formatQuantity } from './stat.ts'

export class ResultTable {
  readonly #header: readonly string[]
  readonly #rows: string[][] = []

  constructor(header: readonly string[]) {
    this.#header = header
  }

  /** A number that could not be measured is shown as a dash. */
  add(...values: readonly (string | number)[]): void {
    const cells = values.map((value) => {
      if (typeof value === 'string') return value
      return Number.isFinite(value) ? formatQuantity(value, '') : '-'
    })
    this.#rows.push(cells)
    progress(cells.flatMap((cell, at) => (cell === '' ? [] : `${this.#header[at]}: ${cell}`)).join('; '))
  }

  print(title: string): void {
    printLine(`\n${title}\n${formatTable(this.#header, this.#rows)}`)
  }
}
