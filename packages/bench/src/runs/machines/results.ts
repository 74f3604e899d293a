// The rows of `run more-machines`: whether they are valid, and how they are printed.
import type { LeaderPolicy } from '@quorate/protocol'
import { median } from '../../measurement.ts'
import { formatQuantity } from '../stat.ts'
import type { Settling } from './settling.ts'

export const LOADS = ['mix', 'writes'] as const
export type Load = (typeof LOADS)[number]
export const PARTS = ['policies', 'shards', 'control'] as const
export type Part = (typeof PARTS)[number]

/** Above these fractions, waiting for a real core or for the load generator lowers the rate. */
const REAL_BUSY_MAX = 0.85
const GENERATOR_BUSY_MAX = 0.7
/** A throttled node can exceed 1, because its CPU time includes the throttle's own system calls. */
const NODE_BUSY_MAX = 1.25
/** The load generator reads its clock slightly before and after the benchmark does. */
const CLOCK_ERROR_MAX = 0.1

export interface Round {
  /** Operations per emulated second. */
  readonly rate: number
  readonly failed: number
  readonly factor: number
  /** The CPU time of each node's main thread, as a fraction of the emulated time. */
  readonly nodesBusy: readonly number[]
  /** The CPU time of all threads of the nodes and clients, divided by the emulated time. */
  readonly coresUsed: number
  /** The utilization of the real cores, by any process. */
  readonly realBusy: number
  /** The CPU time of the busiest load generator's main thread, as a fraction of the real time. */
  readonly generatorBusy: number
  /** The time that passed for the clients, divided by the emulated time. */
  readonly clockRatio: number
}

/** One line of `--json`. */
export interface Row {
  readonly part: Part
  readonly build: string
  readonly clusters: number
  /** The nodes and shards of each cluster. */
  readonly nodes: number
  readonly shards: number
  readonly policy: LeaderPolicy
  readonly load: Load
  /** The number of shards that each node leads. */
  readonly leaders: readonly number[]
  readonly settling?: Settling | undefined
  /** With `auto`: each emulated second while the leaders settled. */
  readonly trace?: readonly Round[] | undefined
  readonly rounds: readonly Round[]
}

type Measured = Pick<Row, 'rounds' | 'trace'>

const medianOf = ({ rounds }: Measured, field: Exclude<keyof Round, 'nodesBusy'>): number =>
  median(rounds.map((round) => round[field]))

export const rateOf = (row: Measured): number => medianOf(row, 'rate')

/** Returns the load generator's CPU time for one operation, in µs. It shows the speed of the real cores, whatever the cluster's size. */
export const generatorCostOf = ({ rounds }: Measured): number =>
  median(rounds.map(({ generatorBusy, factor, rate }) => (1e6 * generatorBusy * factor) / rate))

/** Returns the ratio of the rates in each round. */
export const ratiosOf = (row: Measured, base: Measured): number[] =>
  row.rounds.map(({ rate }, at) => rate / (base.rounds[at]?.rate ?? Number.NaN))

/** Returns the reasons why a row's rate is not that of separate machines. */
export function flawsOf(row: Measured): string[] {
  const hasFailures = [...row.rounds, ...(row.trace ?? [])].some(({ failed }) => failed > 0)
  const flaws = {
    'the real cores were the limit': medianOf(row, 'realBusy') > REAL_BUSY_MAX,
    'the real cores were the limit while leaders settled':
      row.trace !== undefined && medianOf({ rounds: row.trace }, 'realBusy') > REAL_BUSY_MAX,
    'the load generator was the limit': medianOf(row, 'generatorBusy') > GENERATOR_BUSY_MAX,
    'the throttle did not take effect':
      median(row.rounds.map(({ nodesBusy }) => Math.max(...nodesBusy))) > NODE_BUSY_MAX,
    'the clocks were not slowed': Math.abs(medianOf(row, 'clockRatio') - 1) > CLOCK_ERROR_MAX,
    'operations failed': hasFailures,
  }
  return Object.entries(flaws).flatMap(([flaw, applies]) => (applies ? [flaw] : []))
}

export const titleOf = ({ build, clusters, nodes, shards, load, policy }: Row): string =>
  `${build}, ${clusters > 1 ? `${clusters} x ` : ''}${nodes} nodes, ${shards} ${shards === 1 ? 'shard' : 'shards'}, ${load}, ${policy}`

export const formatPercents = (...fractions: readonly number[]): string =>
  `${fractions.map((fraction) => Math.round(100 * fraction)).join(' ')} %`

export function formatRow(row: Row): string {
  const busy = row.leaders.map((_, node) => median(row.rounds.map(({ nodesBusy }) => nodesBusy[node] ?? 0)))
  return [
    `${titleOf(row)}: ${formatQuantity(rateOf(row), 'ops/s')}`,
    `leaders ${row.leaders.join(' ')}`,
    `busy ${formatPercents(...busy)}`,
    `factor ${medianOf(row, 'factor').toFixed(1)}`,
    `real cores ${formatPercents(medianOf(row, 'realBusy'))}`,
    `generator ${formatPercents(medianOf(row, 'generatorBusy'))}`,
    ...flawsOf(row).map((flaw) => `INVALID: ${flaw}`),
  ].join('; ')
}
