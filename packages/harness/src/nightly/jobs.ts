// Defines the jobs of `npm run test:nightly` and their order (docs/contributing/testing.md, "The three tiers"). This module does no I/O.
import type { NamedRun } from '../command/named-run.ts'

export interface Job {
  /** The name by which `--only` selects the job. */
  readonly name: string
  /** The npm script to run. Jobs are started with `npm run`, so the command printed for a failure is exactly the command that ran. */
  readonly script: string
  readonly args: readonly string[]
  readonly environment?: Readonly<Record<string, number>>
}

/** These harness runs need the source code of Redis or BullMQ, which the user has to supply. */
export const foreignSuites: readonly string[] = ['redis-suite', 'bullmq-suite']

const SEEDS_PER_JOB = 20
const FUZZ_SECONDS = 1_200
/** Simulator jobs alternate between these flag sets: the first lets each seed pick its features, and the second enables all features. */
const SEED_FLAGS = [[], ['--near', '--cache', '--moves', '--plans', '--slot-moves']] as const

/** Long versions of tests that CI runs with only a few iterations. The test files read these environment variables. */
const repetitions = (seed: number): Job[] => [
  tests('hostile-wire', 'node:unit', 'server/hostile-wire', { HOSTILE_BATCHES: 200, NODE_STREAM: seed }),
  tests('fill-leases', 'harness:unit', 'end-to-end/fill-leases', { FILL_CLIENTS: 1_000 }),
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
  tests('simulation', 'harness:system', 'sim-command/simulation.system', { SIM_SECONDS: 60 }),
]

function tests(name: string, project: string, file: string, environment: Record<string, number>): Job {
  return { name, script: 'test', args: ['--project', project, `test/${file}`], environment }
}

/** Returns the simulator job with the given zero-based number. The seed ranges of different jobs do not overlap. */
export function seedsJob(seed: number, number: number, out: string): Job {
  const first = seed + number * SEEDS_PER_JOB
  const flags = SEED_FLAGS[number % SEED_FLAGS.length] ?? []
  const seeds = `${first}..${first + SEEDS_PER_JOB - 1}`
  return { name: 'seeds', script: 'sim', args: ['--seeds', seeds, ...flags, '--jobs', '2', '--out', out] }
}

function namedRunJob({ name, flags }: NamedRun, seed: number): Job {
  const seedFlag = Object.hasOwn(flags, 'seed') ? ['--seed', `${seed}`] : []
  const timeFlag = name === 'fuzz' ? ['--time', `${FUZZ_SECONDS}`] : []
  return { name, script: 'harness', args: ['run', name, ...timeFlag, ...seedFlag] }
}

/**
 * Returns the jobs that run once. The list is rotated by the seed, so that a nightly run that runs out of time does not always skip the
 * same jobs.
 */
export function plannedJobs(seed: number, runs: readonly NamedRun[]): Job[] {
  const jobs: Job[] = [
    {
      name: 'properties',
      script: 'test',
      args: ['--project', '*:unit'],
      environment: { PROPERTY_SEED: seed },
    },
    ...repetitions(seed),
    { name: 'mutants', script: 'mutants', args: ['--jobs', '2'] },
    ...runs.filter(({ name }) => !foreignSuites.includes(name)).map((run) => namedRunJob(run, seed)),
  ]
  const first = seed % jobs.length
  return [...jobs.slice(first), ...jobs.slice(0, first)]
}

/** Yields two simulator jobs, then the planned jobs, and then further simulator jobs indefinitely. `only` selects jobs by name. */
export function* allJobs(
  planned: readonly Job[],
  { seed, out, only }: { seed: number; out: string; only: readonly string[] | undefined },
): Generator<Job> {
  const isSelected = (name: string): boolean => only === undefined || only.includes(name)
  const firstSeeds = SEED_FLAGS.map((_, number) => seedsJob(seed, number, out))
  yield* [...firstSeeds, ...planned].filter(({ name }) => isSelected(name))
  if (!isSelected('seeds')) return
  for (let number = firstSeeds.length; ; number += 1) yield seedsJob(seed, number, out)
}
