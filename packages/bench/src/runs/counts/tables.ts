// The tables of the run `counts`. Each function takes the cost of one operation in this build and, if there is one, in the other build.
import { formatTable } from '@quorate/harness'
import { type Cost, type Counts, layerOf, type LayerSize, roles, sumByName } from './costs.ts'

type Figure = 'calls' | 'bytes'
type Sums = ReadonlyMap<string, number>

interface Column {
  readonly title: string
  /** The sums of each build, by the name of the row. */
  readonly builds: readonly Sums[]
  readonly decimals: number
  /** A row is shown if it reaches this number in any column. Smaller numbers are what remains of the background work. */
  readonly shownFrom: number
}

const figures: readonly Figure[] = ['calls', 'bytes']
const formats = {
  calls: { decimals: 0, shownFrom: 0.5 },
  bytes: { decimals: 0, shownFrom: 100 },
  systemCalls: { decimals: 1, shownFrom: 0.1 },
}

export function layerTable(operation: string, costs: readonly Cost[], size: LayerSize): string {
  const columns = roles.flatMap((role) =>
    figures.map((figure) => ({
      title: `${role} ${figure}`,
      builds: costs.map((cost) => byLayer(cost[role], figure, size)),
      ...formats[figure],
    })),
  )
  return tableWithTotal(`${operation}: layer`, columns)
}

export function systemCallTable(operation: string, costs: readonly Cost[]): string {
  const columns = roles.map((role) => ({
    title: role,
    builds: costs.map((cost) => sumByName(cost[role].systemCalls)),
    ...formats.systemCalls,
  }))
  return tableWithTotal(`${operation}: system call`, columns)
}

/** Lists, for each role, the functions with the most calls and those with the most bytes in this build. */
export function functionTables(operation: string, costs: readonly Cost[], length: number): string[] {
  return roles.flatMap((role) =>
    figures.map((figure) => {
      const builds = costs.map((cost) => byFunction(cost[role], figure))
      const decimals = figure === 'calls' ? 1 : 0
      const rows = [...(builds[0] ?? [])]
        .filter(([, number]) => number >= formats[figure].shownFrom)
        .toSorted(([, left], [, right]) => right - left)
        .slice(0, length)
        .map(([name]) => [name, cell(builds, (sums) => sums.get(name) ?? 0, decimals)])
      return formatTable([`${operation}: function of the ${role}`, figure], rows)
    }),
  )
}

export function totalsTable(costsByOperation: ReadonlyMap<string, readonly Cost[]>): string {
  const rows = [...costsByOperation].flatMap(([operation, costs]) =>
    roles.map((role) => {
      const counts = costs.map((cost) => cost[role])
      const isTraced = counts.some(({ systemCalls }) => systemCalls.length > 0)
      return [
        operation,
        role,
        ...figures.map((figure) => cell(counts, (one) => totalOf(byLayer(one, figure, 'package')), 0)),
        isTraced ? cell(counts, (one) => totalOf(sumByName(one.systemCalls)), 1) : '-',
      ]
    }),
  )
  return formatTable(['operation', 'process', 'calls', 'bytes', 'system calls'], rows)
}

function byLayer({ functions }: Counts, figure: Figure, size: LayerSize): Sums {
  return sumByName(functions.map((one) => [layerOf(one.url, size), one[figure]]))
}

function byFunction({ functions }: Counts, figure: Figure): Sums {
  return sumByName(
    functions.map((one) => {
      const file = layerOf(one.url, 'file')
      return [file === null ? null : `${one.name || '(anonymous)'} ${file}`, one[figure]]
    }),
  )
}

/** Sorts the rows by their greatest share of any column. */
function tableWithTotal(title: string, columns: readonly Column[]): string {
  const shown = columns.flatMap(({ builds, shownFrom }) =>
    builds.flatMap((sums) =>
      [...sums]
        .filter(([, number]) => number >= shownFrom)
        .map(([name, number]) => ({ name, share: number / totalOf(sums) })),
    ),
  )
  const names = new Set(shown.toSorted((left, right) => right.share - left.share).map(({ name }) => name))
  const row = (name: string, read: (sums: Sums) => number): string[] => [
    name,
    ...columns.map(({ builds, decimals }) => cell(builds, read, decimals)),
  ]
  return formatTable(
    [title, ...columns.map((column) => column.title)],
    [...[...names].map((name) => row(name, (sums) => sums.get(name) ?? 0)), row('total', totalOf)],
  )
}

function totalOf(sums: Sums): number {
  return [...sums.values()].reduce((total, number) => total + number, 0)
}

/** Shows the other build's number in brackets. A difference that noise made negative is shown as 0. */
function cell<Build>(builds: readonly Build[], read: (build: Build) => number, decimals: number): string {
  const digits = { minimumFractionDigits: decimals, maximumFractionDigits: decimals }
  const [ours = '', theirs] = builds.map((build) => Math.max(0, read(build)).toLocaleString('en', digits))
  return theirs === undefined ? ours : `${ours} (${theirs})`
}
