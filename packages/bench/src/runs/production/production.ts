// Measures whether a cluster carries the load of a production cache (docs/contributing/performance.md, "Production loads").
//
// The run fails if a process fails or an emulated result is invalid. A row that is not carried is only printed.
//
// `--emulated` uses the checks of `more-machines`, but failed calls do not make a result invalid. It spreads the leaders evenly, because
// only the last 2 s of a warm-up are throttled, which is too short for `auto`. For the same reason, the first seconds are not reported.
// etcd cannot run there.
import { appendFileSync, writeFileSync } from 'node:fs'
import process from 'node:process'
import {
  amount,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  optional,
  printLine,
  progress,
  text,
  toggle,
  UnsupportedEnvironmentError,
} from '@quorate/harness'
import { backgroundCpuLoad, diskBackedDirectory } from '../../host.ts'
import { CREDIT, withShortTtl, type Workload, WORKLOADS } from '../../load/workloads.ts'
import { besideFlag } from '../full/subjects.ts'
import { choose, readJsonLines } from '../list-flags.ts'
import { COPIES, parseSizes } from '../machines/emulated-cluster.ts'
import { Emulation } from '../machines/emulation.ts'
import { formatPercents } from '../machines/results.ts'
import { Contender } from './contender.ts'
import type { Plan } from './measure.ts'
import {
  flawsOf,
  formatResult,
  formatResults,
  loadNameOf,
  P99_MS_LIMIT,
  placeOf,
  type Result,
  SYSTEMS,
} from './results.ts'
import { selectSubjects, type Subject } from './subjects.ts'

const ROWS = WORKLOADS.map(({ row }) => String(row))
const CARRIED = `A row is carried if no call fails or is dropped, and p99, counted from when a call was due, is under ${P99_MS_LIMIT} ms.`
const LEFT_OUT =
  "The emulation leaves out the network and the disk's bandwidth, and slows only each node's main thread."

interface Schedule extends Omit<Plan, 'workload'> {
  readonly subjects: readonly Subject[]
  readonly workloads: readonly Workload[]
  readonly rounds: number
  readonly fresh: boolean
  readonly directory: string
}

export const production: NamedRun = checkRun({
  name: 'production',
  about:
    "measure loads generated from eight of Twitter's caches, in turns with another build, Redis and etcd",
  flags: {
    rows: text(
      `comma-separated numbers of rows, in their order: ${WORKLOADS.map(loadNameOf).join(', ')}`,
      ROWS.join(),
    ),
    systems: optional(text(`comma-separated systems, of ${SYSTEMS.join(', ')} (default: all that can run)`)),
    beside: besideFlag,
    emulated: toggle('give each node an emulated core; all times are then emulated'),
    nodes: optional(text(`comma-separated sizes of Quorate's cluster (default: ${COPIES})`)),
    leaders: optional(text('auto, even or together (default: auto, and even on emulated cores)')),
    rounds: count('rounds of all rows, each with new processes', 3),
    settle: count("least seconds of warm-up for the first row of Quorate's processes", 30, 0),
    warm: count('seconds of warm-up for each row, from when the cache is full or its keys expire', 30, 0),
    steadyMax: count('wait for that state only in rows that should reach it within these seconds', 300, 0),
    seconds: count('timed seconds of each row', 30),
    shortTtl: optional(
      count('shorten the time to live of rows 15 and 37, and thus their warm-up, to these seconds', 1),
    ),
    fresh: toggle('start new nodes for each row, instead of deleting the keys'),
    seed: count('random seed of the first round', 1, 0),
    syncMs: amount('duration of a sync on emulated cores', 1),
    factor: optional(
      count('how many times slower emulated clocks run (default: as little as the real cores allow)', 1),
    ),
    install: toggle('install the Debian packages of Redis and etcd', process.env['CI'] === 'true'),
    json: optional(text('file to write, with a line of JSON for each result')),
    from: optional(
      text(
        'comma-separated files of --json: report their --rows, --systems and --nodes, and measure nothing',
      ),
    ),
  },
  check: async (values, directory) => {
    const { json, from, emulated, leaders = emulated ? 'even' : 'auto' } = values
    const rows = choose('--rows', values.rows, ROWS).map(Number)
    const systems = values.systems === undefined ? undefined : choose('--systems', values.systems, SYSTEMS)
    const sizes = values.nodes === undefined ? undefined : parseSizes(values.nodes)
    const [policy, ...further] = choose('--leaders', leaders, ['auto', 'even', 'together'] as const)
    if (policy === undefined || further.length > 0) throw new HarnessUsageError('--leaders takes one policy')
    printLine(`${CREDIT}\n${CARRIED}`)
    if (from !== undefined) {
      const isChosen = ({ workload, system, nodes }: Result): boolean =>
        rows.includes(workload.row) && (systems?.includes(system) ?? true) && (sizes?.includes(nodes) ?? true)
      return report((readJsonLines(from) as Result[]).filter(isChosen))
    }
    if (process.platform !== 'linux') throw new UnsupportedEnvironmentError('the CPU times need Linux')
    const schedule: Schedule = {
      ...values,
      directory: emulated ? directory : diskBackedDirectory(directory),
      workloads: rows
        .flatMap((wanted) => WORKLOADS.filter(({ row }) => row === wanted))
        .map((workload) => withShortTtl(workload, values.shortTtl)),
      subjects: selectSubjects({ ...values, systems, sizes: sizes ?? [COPIES], policy }),
      emulation: emulated ? new Emulation(directory, values.syncMs) : undefined,
    }
    printLine(`background CPU load: ${formatPercents((await backgroundCpuLoad()) ?? 0)}`)
    const results: Result[] = []
    if (json !== undefined) writeFileSync(json, '')
    const failures = await measureInTurns(schedule, (result) => {
      results.push(result)
      if (json !== undefined) appendFileSync(json, `${JSON.stringify(result)}\n`)
      progress(`${process.uptime().toFixed(0)} s, ${titleOf(result)}: ${formatResult(result)}`)
    })
    return [...failures, ...report(results)]
  },
})

/** Returns the failures. The run goes on after one, because the other systems and rows do not depend on it. */
async function measureInTurns(schedule: Schedule, record: (result: Result) => void): Promise<string[]> {
  const { subjects, workloads, rounds, fresh, directory, emulation } = schedule
  const run = new Date().toISOString()
  const cores: Result['cores'] = emulation === undefined ? 'real' : 'emulated'
  const contenders = subjects.map((subject) => new Contender(subject, directory))
  const failures: string[] = []
  for (let round = 1; round <= rounds; round++)
    for (const workload of workloads)
      for (const contender of round % 2 === 1 ? contenders : contenders.toReversed()) {
        const turn = {
          run,
          round,
          seed: schedule.seed + round - 1,
          cores,
          ...contender.subject.identity,
          workload,
        }
        try {
          record({ ...turn, ...(await contender.measure({ ...schedule, ...turn })) })
          await (fresh || workload === workloads.at(-1) ? contender.stop() : contender.clear())
        } catch (error) {
          failures.push(`${titleOf(turn)}: ${String(error)}`)
          progress(`FAILED ${failures.at(-1)}`)
          await contender.stop()
        }
      }
  return failures
}

/** Prints the tables, and returns the flaws of the results that they leave out. */
function report(results: readonly Result[]): string[] {
  if (results.some(({ cores }) => cores === 'emulated')) printLine(LEFT_OUT)
  printLine(`\n${formatResults(results)}\n`)
  return results.flatMap((result) => flawsOf(result).map((flaw) => `${titleOf(result)}: ${flaw}`))
}

const titleOf = (turn: Pick<Result, 'round' | 'workload' | 'system' | 'nodes' | 'cores'>): string =>
  `round ${turn.round}, ${loadNameOf(turn.workload)}, ${turn.system}, ${placeOf(turn)}`
