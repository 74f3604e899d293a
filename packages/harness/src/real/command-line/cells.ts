// Pairs workloads with nemeses (fault injectors) for the test matrix.
export interface Cell {
  readonly workload: string
  readonly nemesis: string
}

const PAIRINGS_MIN = 2

/** Returns a small set of cells that pairs each workload with two nemeses and each nemesis with two workloads, if that many exist. */
export function planCells(workloads: readonly string[], nemeses: readonly string[]): Cell[] {
  const cells: Cell[] = []
  const has = (cell: Cell): boolean =>
    cells.some(({ workload, nemesis }) => workload === cell.workload && nemesis === cell.nemesis)
  const pairings = (kind: keyof Cell, name: string): number =>
    cells.filter((cell) => cell[kind] === name).length
  /** Pairs `name` with the candidates that have the fewest pairings so far. */
  const pairUp = (kind: keyof Cell, name: string, other: keyof Cell, others: readonly string[]): void => {
    while (pairings(kind, name) < PAIRINGS_MIN) {
      const [next] = others
        .map((one) => ({ workload: one, nemesis: one, [kind]: name }))
        .filter((cell) => !has(cell))
        .toSorted((left, right) => pairings(other, left[other]) - pairings(other, right[other]))
      if (next === undefined) return
      cells.push(next)
    }
  }
  for (const workload of workloads) pairUp('workload', workload, 'nemesis', nemeses)
  for (const nemesis of nemeses) pairUp('nemesis', nemesis, 'workload', workloads)
  return cells
}
