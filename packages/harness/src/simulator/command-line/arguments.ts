// The flags of the simulator's command line.
import { parseArgs } from 'node:util'
import { DATABASES } from '@quorate/protocol'
import { inUnit, parseSwitch } from '../../shared/command-line/flags.ts'
import { swarmFaults } from '../../shared/nemesis/faults.ts'
import type { CommonSeedOptions, SeedJob } from './seed-job.ts'

export interface SimArguments {
  /**
   * `summary` runs many seeds and prints totals. The other modes take one seed, and print its events, print its faults, or shrink its
   * faults.
   */
  readonly mode: 'summary' | 'events' | 'print-schedule' | 'shrink'
  readonly seeds: readonly number[]
  readonly common: CommonSeedOptions
  /** A file with the fault schedule for a single seed. If undefined, the faults are generated from the seed. */
  readonly scheduleFile: string | undefined
  /** The directory for the output files of failing seeds. */
  readonly out: string
  readonly jobs: number
  readonly twice: boolean
}

export const usage = `usage: npm run sim -- --seed N [--schedule FILE] [--print-schedule] | --shrink N | --seeds A..B
                [--time T] [--shards S] [--cache] [--moves] [--plans] [--slot-moves] [--near] [--large] [--upgrade]
                [--prefix-token on|off] [--database D] [--slow on|off] [--workload W]
                [--grow] [--old on|off] [--value-files on|off] [--faults F] [--checkout DIR] [--jobs J] [--twice] [--out DIR]
  --seed N          runs one seed and prints what happens, a column per node
  --schedule FILE   injects exactly these faults instead of random ones (docs/contributing/testing.md, "Schedules")
  --print-schedule  prints the faults of the run, and nothing else
  --shrink N        removes faults as long as the seed still fails; writes the schedule and a page to --out
  --seeds A..B      runs a range of seeds and prints a summary
  --time T          simulated time of load and faults in every run: seconds, or a duration such as 2m (default 60)
  --shards S        number of shards in every run (default: half of the seeds have 4, the others 1 to 64)
  --cache           every run evicts, has little memory and loads through getOrSet
                    (default: a third of the runs evict, a third have little memory, and half use getOrSet)
  --moves           nodes occasionally restart at different addresses, usually all at once (default: off)
  --plans           operators change the plan of the cluster, which heals itself and has spare nodes (default: half of the runs self-heal)
  --grow            three nodes with uneven shards grow to six and drain three; in half of the runs, a new node dies during its copy
  --slot-moves      operators open and retire shards, and move slots back and forth (default: off)
  --near            half of the clients read through a near cache and have faults; a run fails if the caches are barely used
                    (default: a quarter of the runs have near caches)
  --large           the workloads scripts and queues send most programs as large ones, which nodes apply in tiny parts
                    (default: a third of their runs)
  --upgrade         nodes restart as older releases, and the level rises from 12 to the newest amid faults (default: off)
  --prefix-token on|off  the Redis workloads have a token for the prefixes of their keys (default: half of their runs)
  --database D      the stored database of the Redis workloads: 0 to 15 at the cluster port, 16 to 31 at the plain port
                    (default: a third of their runs each have 0, 1 to 15, and 16 to 31)
  --slow on|off     nodes stand in zones or regions, and have slow disks (default: half of the runs)
  --old on|off      counters and clocks start just below 2^31 or 2^32, and logs below segment 2^21 (default: half of the runs)
  --value-files on|off  most values are in tiny value files (default: half of the runs; with --upgrade, once the level has risen)
  --faults F        adds these faults to every run: comma-separated names (disk-full,members)
  --workload W      adds these workloads to every run: comma-separated names or modules (./mine.mjs)
  --checkout DIR    one or two nodes run this built checkout, for example of the last release (default: none)
  --out DIR         directory for the files of a failing seed (default .)
  --jobs J          worker processes (default 1)
  --twice           runs each seed in two processes with different time zones, stack and heap sizes; the traces must match`

/** Parses the flags, and throws if they are invalid. */
export function parseSimArguments(argv: readonly string[]): SimArguments {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seed: { type: 'string' },
      seeds: { type: 'string' },
      shrink: { type: 'string' },
      schedule: { type: 'string' },
      'print-schedule': { type: 'boolean', default: false },
      out: { type: 'string', default: '.' },
      time: { type: 'string' },
      shards: { type: 'string' },
      cache: { type: 'boolean', default: false },
      moves: { type: 'boolean', default: false },
      plans: { type: 'boolean', default: false },
      grow: { type: 'boolean', default: false },
      'slot-moves': { type: 'boolean', default: false },
      near: { type: 'boolean', default: false },
      large: { type: 'boolean', default: false },
      upgrade: { type: 'boolean', default: false },
      'prefix-token': { type: 'string' },
      database: { type: 'string' },
      slow: { type: 'string' },
      old: { type: 'string' },
      'value-files': { type: 'string' },
      faults: { type: 'string' },
      checkout: { type: 'string' },
      workload: { type: 'string' },
      jobs: { type: 'string', default: '1' },
      twice: { type: 'boolean', default: false },
    },
  })
  const { seed, seeds, shrink, schedule: scheduleFile, out, twice } = values
  const printsSchedule = values['print-schedule']
  if ([seed, seeds, shrink].filter((one) => one !== undefined).length !== 1)
    throw new Error('specify exactly one of --seed, --seeds or --shrink')
  if (scheduleFile !== undefined && seeds !== undefined)
    throw new Error('--schedule requires --seed or --shrink')
  if (printsSchedule && (seed === undefined || twice))
    throw new Error('--print-schedule requires --seed and cannot be used with --twice')
  if (values.grow && (values.plans || values.cache || values.old === 'on' || values.shards === '1'))
    throw new Error('--grow cannot be used with --plans, --cache, --old on or --shards 1')
  const common = {
    seconds: values.time === undefined ? undefined : parseSeconds(values.time),
    shards: values.shards === undefined ? undefined : positive('--shards', values.shards),
    cache: values.cache,
    relocations: values.moves,
    plans: values.plans,
    grow: values.grow,
    slotMoves: values['slot-moves'],
    near: values.near,
    large: values.large,
    upgrade: values.upgrade,
    hasPrefixToken: parseSwitch('--prefix-token', values['prefix-token']),
    database: parseDatabase(values.database),
    isSlow: parseSwitch('--slow', values.slow),
    isOld: parseSwitch('--old', values.old),
    hasValueFiles: parseSwitch('--value-files', values['value-files']),
    faults: values.faults?.split(',').map(parseFault),
    workload: values.workload,
    checkout: values.checkout,
  }
  const always = { common, scheduleFile, out, jobs: positive('--jobs', values.jobs), twice }
  if (shrink !== undefined) return { ...always, mode: 'shrink', seeds: [positive('--shrink', shrink)] }
  if (seed === undefined) return { ...always, mode: 'summary', seeds: parseSeeds(seeds ?? '') }
  const mode = twice ? 'summary' : printsSchedule ? 'print-schedule' : 'events'
  return { ...always, mode, seeds: [positive('--seed', seed)] }
}

/** Returns the command that runs the seed again. */
export function replayCommand(job: SeedJob): string {
  const flags = [
    job.seconds !== undefined && `--time ${job.seconds}`,
    job.shards !== undefined && `--shards ${job.shards}`,
    job.cache && '--cache',
    job.relocations && '--moves',
    job.plans && '--plans',
    job.grow && '--grow',
    job.slotMoves && '--slot-moves',
    job.near && '--near',
    job.large && '--large',
    job.upgrade && '--upgrade',
    job.hasPrefixToken !== undefined && `--prefix-token ${job.hasPrefixToken ? 'on' : 'off'}`,
    job.database !== undefined && `--database ${job.database}`,
    job.isSlow !== undefined && `--slow ${job.isSlow ? 'on' : 'off'}`,
    job.isOld !== undefined && `--old ${job.isOld ? 'on' : 'off'}`,
    job.hasValueFiles !== undefined && `--value-files ${job.hasValueFiles ? 'on' : 'off'}`,
    job.faults !== undefined && `--faults ${job.faults.join(',')}`,
    job.workload !== undefined && `--workload ${job.workload}`,
    job.checkout !== undefined && `--checkout ${job.checkout}`,
  ]
  return ['node packages/harness/src/main-sim.ts', ...flags.filter(Boolean), `--seed ${job.seed}`].join(' ')
}

/** Parses `1..300`, which includes both ends. */
export function parseSeeds(text: string): number[] {
  const match = /^(\d+)\.\.(\d+)$/.exec(text)
  const from = Number(match?.[1])
  const to = Number(match?.[2])
  if (match === null || to < from) throw new Error(`--seeds ${text}: expected a range such as 1..300`)
  return Array.from({ length: to - from + 1 }, (_, index) => from + index)
}

function parseFault(name: string): string {
  if (!swarmFaults.includes(name))
    throw new Error(`--faults ${name}: expected one of ${swarmFaults.join(', ')}`)
  return name
}

function parseDatabase(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (!/^\d+$/.test(text) || Number(text) >= DATABASES)
    throw new Error(`--database ${text}: expected a number from 0 to ${DATABASES - 1}`)
  return Number(text)
}

function parseSeconds(text: string): number {
  const seconds = Number(inUnit('s', text))
  if (!Number.isSafeInteger(seconds) || seconds < 1)
    throw new Error(`--time ${text}: expected a positive integer of seconds, or a duration such as 30s or 2m`)
  return seconds
}

function positive(flag: string, text: string): number {
  const value = Number(text)
  if (!Number.isSafeInteger(value) || value < 1)
    throw new Error(`${flag} ${text}: expected a positive integer`)
  return value
}
