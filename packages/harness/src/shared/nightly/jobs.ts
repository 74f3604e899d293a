// Defines the jobs of `npm run test:nightly` and their order (docs/contributing/testing.md, "The tiers"). This module does no I/O.
//
// Every second round of seeds adds features such as slot moves. `overload` and `large-calls` run on real processes, and all other
// workloads in the simulator. A job that takes over an hour has failed. The tier ends with the range of seeds that each workload got.
import type { NamedRun } from '../command-line/named-run.ts'
import { workloads } from '../workload/workloads.ts'
import { benchmarkFlags } from './benchmark-flags.ts'
import { workloadWeights } from './workload-weights.ts'

export interface Job {
  /** The name by which `--only` selects the job. */
  readonly name: string
  /** The npm script to run. Jobs are started with `npm run`, so the command printed for a failure is exactly the command that ran. */
  readonly script: string
  readonly args: readonly string[]
  readonly environment?: Readonly<Record<string, number>>
  /** The seeds that the job gives to a workload, from `first` to `last` inclusive. Absent for all other jobs. */
  readonly seeds?: { readonly workload: string; readonly first: number; readonly last: number }
}

/** These harness runs need the source code of Redis or BullMQ, which the user has to supply. */
export const foreignSuites: readonly string[] = ['redis-suite', 'bullmq-suite']

/** All mutants would take longer than a job may, so each night tests one of this many parts. */
export const MUTANT_PARTS = 5

const DAY_MS = 86_400_000
const FUZZ_SECONDS = 1_200
/** Each workload has its own range of this many seeds, because equal seeds would draw equal faults. No night uses up a range. */
const SEEDS_PER_WORKLOAD = 1_000_000
/** These rounds precede the planned jobs, so that even a short run tries each workload with both of its sets of flags. */
const FIRST_ROUNDS = 2

/** Returns a seed near `drawn` that selects this day's part of the mutants. The parts thus take turns, and `--seed` still repeats a night. */
export const seedOfNight = (drawn: number, wallMs: number): number =>
  drawn - (drawn % MUTANT_PARTS) + (Math.floor(wallMs / DAY_MS) % MUTANT_PARTS)

export const benchmarkJobs: readonly Job[] = Object.entries(benchmarkFlags).map(([name, flags]) => ({
  name: `bench:${name}`,
  script: 'bench',
  args: `run ${name} ${flags}`.trim().split(' '),
}))

/** Long versions of tests that CI runs with only a few iterations. The test files read these environment variables. */
const repetitions = (seed: number): Job[] => [
  tests('hostile-wire', 'node:unit', 'server/hostile-wire', { HOSTILE_BATCHES: 200, NODE_STREAM: seed }),
  tests('fill-leases', 'harness:unit', 'end-to-end/fill-leases', { FILL_CLIENTS: 1_000 }),
  tests('model', 'harness:unit', 'model/model', { MODEL_PROGRAMS: 20_000, PROPERTY_SEED: seed }),
  tests('round-trips', 'harness:unit', 'model/round-trips', { MODEL_PROGRAMS: 20_000, PROPERTY_SEED: seed }),
  tests('pubsub', 'harness:unit', 'end-to-end/pubsub-delivery', { PUBSUB_SEEDS: 300, PROPERTY_SEED: seed }),
  tests('released-loads', 'harness:unit', 'compatibility/released-loads', {
    RELEASED_STEPS: 300,
    PROPERTY_SEED: seed,
  }),
  tests('reconciliation', 'node:unit', 'control/slot-moves/reconciliation.', {
    RECONCILIATION_RUNS: 5_000,
    PROPERTY_SEED: seed,
  }),
  tests('recovered-slots', 'node:unit', 'control/recovery/recovered-slots', {
    RECOVERY_SEEDS: 20,
    RECOVERY_SEED: seed,
  }),
  tests('slot-moves', 'node:unit', 'control/slot-moves/slot-moves', {
    SLOT_MOVES_RUNS: 100,
    SLOT_MOVES_SEED: seed,
  }),
  tests('rollouts', 'node:unit', 'lifecycle/node-rollout', { ROLLOUT_SEEDS: 6 }),
  tests('slot-states', 'state-machine:unit', 'slots/', { SLOT_RUNS: 1_000, PROPERTY_SEED: seed }),
  tests('simulation', 'harness:system', 'simulator/command-line/simulation.system', {
    SIM_SECONDS: 60,
    SIM_TWICE: 3,
  }),
]

function tests(name: string, project: string, file: string, environment: Record<string, number>): Job {
  return { name, script: 'test', args: ['--project', project, `test/${file}`], environment }
}

/** Returns the jobs that give each workload as many seeds as its weight. Each round continues the seeds of the previous round. */
export function seedJobs(seed: number, round: number, out: string): Job[] {
  return workloads.flatMap(({ name: workload, whyNotSimulated }, index): Job[] => {
    const row = workloadWeights[workload]
    if (row === undefined) throw new Error(`the workload ${workload} has no row in workload-weights.ts`)
    const name = `seeds:${workload}`
    const first = seed + index * SEEDS_PER_WORKLOAD + round * row.weight
    const last = first + row.weight - 1
    const flags = ['--workload', workload, ...(row.flagSets[round % row.flagSets.length] ?? [])]
    if (whyNotSimulated === undefined) {
      const args = ['--seeds', `${first}..${last}`, ...flags, '--jobs', '2', '--out', out]
      return [{ name, script: 'sim', args, seeds: { workload, first, last } }]
    }
    return Array.from({ length: row.weight }, (_, offset) => first + offset).map((one) => ({
      name,
      script: 'harness',
      args: ['run', '--seed', `${one}`, ...flags],
      seeds: { workload, first: one, last: one },
    }))
  })
}

function namedRunJob({ name, flags }: NamedRun, seed: number): Job {
  const seedFlag = Object.hasOwn(flags, 'seed') ? ['--seed', `${seed}`] : []
  const timeFlag = name === 'fuzz' ? ['--time', `${FUZZ_SECONDS}`] : []
  return { name, script: 'harness', args: ['run', name, ...timeFlag, ...seedFlag] }
}

/**
 * Returns the jobs that run once. The mutants come first, because their part has no turn in the next nights. The other jobs are rotated by
 * the seed, so that a nightly run that runs out of time does not always skip the same jobs.
 */
export function plannedJobs(seed: number, runs: readonly NamedRun[]): Job[] {
  const jobs: Job[] = [
    {
      name: 'properties',
      script: 'test',
      args: ['--project', '*:unit'],
      environment: { PROPERTY_SEED: seed },
    },
    { name: 'long-tests', script: 'test:long', args: [] },
    ...repetitions(seed),
    ...benchmarkJobs,
    ...runs.filter(({ name }) => !foreignSuites.includes(name)).map((run) => namedRunJob(run, seed)),
  ]
  const first = seed % jobs.length
  const part = `${(seed % MUTANT_PARTS) + 1}/${MUTANT_PARTS}`
  const mutants: Job = { name: 'mutants', script: 'mutants', args: ['--part', part, '--jobs', '2'] }
  return [mutants, ...jobs.slice(first), ...jobs.slice(0, first)]
}

/** Names the log of the night's job with this number. GitHub's `upload-artifact` refuses a name with a colon, as in `seeds:tags`. */
export const logNameOf = ({ name }: Job, number: number): string =>
  `${number}-${name.replaceAll(/[^\w-]/g, '-')}.log`

/** Returns whether `--only` selects the job with this name. `seeds` selects the seeds of all workloads. */
export const isSelected = (name: string, only: readonly string[] | undefined): boolean =>
  only === undefined || only.some((one) => name === one || name.startsWith(`${one}:`))

/** Yields two rounds of seeds, then the planned jobs, and then further rounds indefinitely. `only` selects jobs by name. */
export function* allJobs(
  planned: readonly Job[],
  { seed, out, only }: { seed: number; out: string; only: readonly string[] | undefined },
): Generator<Job> {
  const selected = (jobs: readonly Job[]): Job[] => jobs.filter(({ name }) => isSelected(name, only))
  for (let round = 0; ; round += 1) {
    if (round === FIRST_ROUNDS) yield* selected(planned)
    const jobs = selected(seedJobs(seed, round, out))
    if (round >= FIRST_ROUNDS && jobs.length === 0) return
    yield* jobs
  }
}
