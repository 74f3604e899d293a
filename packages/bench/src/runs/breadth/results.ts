// Condenses the rounds to medians, and compares each job with its yardstick, with Redis and with the other build.
import { formatTable, percentile } from '@quorate/harness'
import { sum } from '../../measurement.ts'
import { formatQuantity } from '../stat.ts'
import { INPUT_NAMES, type InputName } from './inputs.ts'
import type { Job } from './job.ts'
import type { CallCost } from './turns.ts'

export type SideName = 'this build' | 'Redis' | 'other build'

/** One input of one job. */
export interface Cell {
  readonly job: Job
  readonly input: InputName
  /** The cost in each round. A side is absent if it lacks the job, or has failed in it. */
  readonly costs: Map<SideName, CallCost[]>
}

type Figure = (cost: CallCost) => number

const elapsed: Figure = ({ elapsedUs }) => elapsedUs
const cpu: Figure = ({ clientCpuUs, serverCpuUs }) => clientCpuUs + serverCpuUs
const GAPS_SHOWN = 20

const roundsOf = (cell: Cell | undefined, figure: Figure, side: SideName = 'this build'): number[] =>
  cell?.costs.get(side)?.map(figure) ?? []

const median = (values: readonly number[]): number =>
  values.length === 0 ? Number.NaN : percentile(values, 0.5)

/** Returns the job's speed as a multiple of its yardstick's. A yardstick on many keys is scaled to the job's number of keys. */
export function ofYardstick(cell: Cell, cells: readonly Cell[], figure: Figure = elapsed): number {
  const { job, input } = cell
  const find = (name: string, wanted: InputName): Cell | undefined =>
    cells.find((other) => other.job.name === name && other.input === wanted)
  const parts = job.yardstick.map((name) => {
    const plain = find(name, job.isLight && input === 'large' ? 'small' : input) ?? find(name, 'small')
    const plainBatch = plain?.job.inputs[plain.input]?.batch ?? 1
    const batch = job.inputs[input]?.batch ?? 1
    const isScaled = !job.isLight && plainBatch > 1 && batch > 1
    return { rounds: roundsOf(plain, figure), times: isScaled ? batch / plainBatch : 1 }
  })
  const yardstickIn = (round: number): number =>
    sum(parts.map(({ rounds, times }) => times * (rounds[round] ?? Number.NaN)))
  return median(roundsOf(cell, figure).map((own, round) => yardstickIn(round) / own))
}

function ofSide(cell: Cell, side: SideName, figure: Figure = elapsed): number {
  const own = roundsOf(cell, figure)
  return median(roundsOf(cell, figure, side).map((other, round) => other / (own[round] ?? Number.NaN)))
}

const digits = (value: number, maximumSignificantDigits: number): string =>
  Number.isFinite(value) ? value.toLocaleString('en', { maximumSignificantDigits }) : '-'
const ratioText = (ratio: number): string => digits(ratio, 2)
const rateText = (cell: Cell): string => digits(1e6 / median(roundsOf(cell, elapsed)), 3)

/** Returns a line for each job, with the calls a second and their multiple of the yardstick. */
export function markdownTable(cells: readonly Cell[], others: readonly SideName[]): string {
  const header = ['job', 'yardstick', ...INPUT_NAMES, ...others.map((side) => `of ${side}`)]
  const lines = [...new Set(cells.map(({ job }) => job))].map((job) => {
    const own = cells.filter((cell) => cell.job === job)
    const figures = INPUT_NAMES.map((input) => {
      const cell = own.find((candidate) => candidate.input === input)
      return cell === undefined ? '' : `${rateText(cell)} (${ratioText(ofYardstick(cell, cells))})`
    })
    const compared = others.map((side) =>
      own.flatMap((cell) => (cell.costs.has(side) ? ratioText(ofSide(cell, side)) : [])).join(', '),
    )
    return [job.name, job.yardstick.join(' + '), ...figures, ...compared]
  })
  const rule = `|${'---|'.repeat(header.length)}`
  const [first = '', ...rest] = [header, ...lines].map((line) => `| ${line.join(' | ')} |`)
  return [first, rule, ...rest].join('\n')
}

/** Returns a line for each of `shown`, with its CPU time. */
export function cpuTable(shown: readonly Cell[], cells: readonly Cell[], hasOther: boolean): string {
  const header = ['job', 'input', 'calls/s', 'of yardstick', 'by CPU', 'client µs', 'nodes µs']
  const rows = shown.map((cell) => [
    cell.job.name,
    cell.input,
    rateText(cell),
    ratioText(ofYardstick(cell, cells)),
    ratioText(ofYardstick(cell, cells, cpu)),
    formatQuantity(median(roundsOf(cell, ({ clientCpuUs }) => clientCpuUs)), ''),
    formatQuantity(median(roundsOf(cell, ({ serverCpuUs }) => serverCpuUs)), ''),
    ...(hasOther ? [ratioText(ofSide(cell, 'other build', cpu))] : []),
  ])
  return formatTable(hasOther ? [...header, 'of other build, by CPU'] : header, rows)
}

export const worstGaps = (cells: readonly Cell[]): Cell[] =>
  cells
    .filter((cell) => Number.isFinite(ofYardstick(cell, cells)))
    .toSorted((a, b) => ofYardstick(a, cells) - ofYardstick(b, cells))
    .slice(0, GAPS_SHOWN)
