// The results of `run production`: whether they are valid and carried, and how they are printed.
//
// `warmSeconds` is the whole time before the timed seconds. A second table, and the field `first`, report the calls that ended in the first
// 15 s of each load, or in the whole warm-up if that is shorter. They do not decide whether a row is carried. That table says `cold` for
// new processes, which have only received the popular keys. The tables leave out invalid results.
import { formatTable } from '@quorate/harness'
import type { LeaderPolicy } from '@quorate/protocol'
import type { Report } from '../../load/loader.ts'
import type { Workload } from '../../load/workloads.ts'
import { median, sum } from '../../measurement.ts'
import { emulationFlawsOf, type Round } from '../machines/results.ts'
import { formatQuantity } from '../stat.ts'
import type { CacheState } from './steady-state.ts'

export const SYSTEMS = ['this', 'other', 'redis', 'etcd'] as const
export type SystemName = (typeof SYSTEMS)[number]
export const P99_MS_LIMIT = 100

export interface Figures extends Omit<Report, 'atMs' | 'completed'> {
  /** Successful calls a second. */
  readonly served: number
  /** The CPU time of all threads of all servers, divided by the time. */
  readonly nodeCores: number
  readonly clientCores: number
}

/** Its own figures are those of the timed seconds. */
export interface Measured extends Figures {
  /** The whole time from the beginning of the load to the timed seconds. */
  readonly warmSeconds: number
  readonly state: CacheState
  /** The calls that ended in the first seconds, on real cores. `isCold` is false if the processes had served another row. */
  readonly first?: Figures & { readonly seconds: number; readonly isCold: boolean }
  /** The number of shards that each of Quorate's nodes led at the end. */
  readonly leaders: readonly number[]
  /** Each timed second. */
  readonly samples: readonly Round[]
}

/** One line of `--json`. */
export interface Result extends Measured {
  /** When the run began. Together with `round`, it identifies the results that were measured in turns. */
  readonly run: string
  readonly round: number
  readonly seed: number
  readonly system: SystemName
  readonly version: string
  readonly cores: 'real' | 'emulated'
  readonly nodes: number
  /** Only for Quorate. */
  readonly policy?: LeaderPolicy
  readonly workload: Workload
}

type Group = readonly [Result, ...Result[]]

export const isCarried = ({ served, failed, dropped, p99Ms }: Figures): boolean =>
  served > 0 && failed + dropped === 0 && p99Ms < P99_MS_LIMIT

/** Failed calls are a result of this run, and busy real cores are a flaw only of an emulation. */
export const flawsOf = ({ cores, samples }: Result): string[] =>
  cores === 'emulated' ? emulationFlawsOf({ rounds: samples }) : []

const isValid = (result: Result): boolean => flawsOf(result).length === 0

const medianOf = (group: Group, field: keyof Figures): number => median(group.map((result) => result[field]))

function groupBy(results: readonly Result[], keyOf: (result: Result) => string | number): Group[] {
  const groups = new Map<string | number, Group>()
  for (const result of results) {
    const group = groups.get(keyOf(result))
    groups.set(keyOf(result), group === undefined ? [result] : [...group, result])
  }
  return [...groups.values()]
}

export const placeOf = ({ nodes, cores }: Pick<Result, 'nodes' | 'cores'>): string =>
  `${nodes} nodes on ${cores} cores`

const nameOf = ({ system, version, policy = 'auto' }: Result): string =>
  `${system} ${version}${policy === 'auto' ? '' : `, ${policy}`}`

/** Names a row by its number and its shape, such as `row 37 (20.1 kB, 37 % writes)`. */
export function loadNameOf({ row, valueBytes, writeShare }: Workload): string {
  const size = valueBytes < 1_000 ? `${valueBytes} B` : formatQuantity(valueBytes / 1_000, 'kB')
  return `row ${row} (${size}, ${Math.round(100 * writeShare)} % writes)`
}

const rowOf = ({ workload }: Result): string => `${workload.row} ${workload.ttlSeconds}`
const cpuUsOf = ({ nodeCores, served }: Figures): number => (1e6 * nodeCores) / served
const cell = (value: number): string => (Number.isFinite(value) ? formatQuantity(value, '') : '-')
const geometricMean = (values: readonly number[]): number =>
  Math.exp(sum(values.map(Math.log)) / values.length)

const COLUMNS: Readonly<Record<string, (group: Group) => number>> = {
  'ttl s': ([{ workload }]) => workload.ttlSeconds,
  offered: ([{ workload }]) => workload.perSecond,
  served: (group) => medianOf(group, 'served'),
  'p50 ms': (group) => medianOf(group, 'p50Ms'),
  'p99 ms': (group) => medianOf(group, 'p99Ms'),
  failed: (group) => sum(group.map(({ failed }) => failed)),
  dropped: (group) => sum(group.map(({ dropped }) => dropped)),
  'CPU us/call': (group) => median(group.map(cpuUsOf)),
  cores: (group) => medianOf(group, 'nodeCores'),
  'client cores': (group) => medianOf(group, 'clientCores'),
}

/** Each ratio is above 1 if this build is better. */
const GAINS: Readonly<Record<string, (own: Result, other: Result) => number>> = {
  'times less CPU for a call': (own, other) => cpuUsOf(other) / cpuUsOf(own),
  'times the served rate': (own, other) => own.served / other.served,
  'times lower p99': (own, other) => other.p99Ms / own.p99Ms,
}

export function formatResult(result: Result): string {
  const { leaders, cores, samples, state, warmSeconds, first } = result
  return [
    `state ${state}; warm-up s ${warmSeconds}`,
    ...Object.entries(COLUMNS).map(([title, valueOf]) => `${title} ${cell(valueOf([result]))}`),
    ...(leaders.length > 0 ? [`leaders ${leaders.join(' ')}`] : []),
    ...(cores === 'emulated' ? [`factor ${cell(median(samples.map(({ factor }) => factor)))}`] : []),
    isCarried(result) ? 'carried' : 'not carried',
    ...(first === undefined ? [] : [`p99 ms of the first ${first.seconds} s ${cell(first.p99Ms)}`]),
    ...flawsOf(result).map((flaw) => `INVALID: ${flaw}`),
  ].join('; ')
}

/** Returns the tables of the valid results, for each kind and number of cores. */
export function formatResults(results: readonly Result[]): string {
  return groupBy(results.filter(isValid), placeOf)
    .flatMap((place) => {
      const sorted = place.toSorted(
        (a, b) => a.workload.row - b.workload.row || SYSTEMS.indexOf(a.system) - SYSTEMS.indexOf(b.system),
      )
      return [
        `${placeOf(place[0])}: medians of the rounds, and sums of failed and dropped calls\n${figuresTable(sorted, 'state', ({ state }) => state)}`,
        ...firstSecondsTable(sorted),
        ...gainsTable(sorted),
      ]
    })
    .join('\n\n')
}

function firstSecondsTable(results: readonly Result[]): string[] {
  const firsts = results.flatMap((result) =>
    result.first === undefined ? [] : [{ ...result, ...result.first }],
  )
  const phaseOf = ({ first }: Result): string =>
    `${first?.seconds} s, ${first?.isCold === true ? 'cold' : 'warm'}`
  return firsts.length === 0
    ? []
    : [`the first seconds of each load\n${figuresTable(firsts, 'first', phaseOf)}`]
}

/** Results of different phases get lines of their own, because a median of both would describe neither. */
function figuresTable(
  results: readonly Result[],
  phase: string,
  phaseOf: (result: Result) => string,
): string {
  const lines = groupBy(results, (result) => `${rowOf(result)} ${nameOf(result)} ${phaseOf(result)}`).map(
    (group) => [
      loadNameOf(group[0].workload),
      nameOf(group[0]),
      phaseOf(group[0]),
      ...Object.values(COLUMNS).map((valueOf) => cell(valueOf(group))),
      `${group.filter(isCarried).length} of ${group.length}`,
    ],
  )
  return formatTable(['load', 'system', phase, ...Object.keys(COLUMNS), 'carried'], lines)
}

/** Divides only results of the same round, because the speed of shared cores changes within minutes. */
function gainsTable(results: readonly Result[]): string[] {
  const rows = groupBy(results, rowOf).flatMap((group) => {
    const pairs = groupBy(group, ({ run, round }) => `${run} ${round}`).flatMap((turns) => {
      const [own, other] = ['this', 'other'].map((name) => turns.find(({ system }) => system === name))
      return own === undefined || other === undefined ? [] : [[own, other] as const]
    })
    return pairs.length === 0 ? [] : [{ row: loadNameOf(group[0].workload), pairs }]
  })
  if (rows.length === 0) return []
  const gains = Object.values(GAINS)
  const lines = rows.map(({ row, pairs }) => [
    row,
    ...gains.map((gain) => formatRatios(pairs.map((pair) => gain(...pair)))),
  ])
  const means = gains.map((gain) =>
    geometricMean(rows.map(({ pairs }) => median(pairs.map((pair) => gain(...pair))))).toFixed(2),
  )
  return [
    formatTable(
      ['this build against the other', ...Object.keys(GAINS)],
      [...lines, ['geometric mean', ...means]],
    ),
  ]
}

const formatRatios = (ratios: readonly number[]): string =>
  median(ratios).toFixed(2) +
  (ratios.length > 1 ? ` (${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})` : '')
