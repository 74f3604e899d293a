// How many fresh seeds each workload gets in the nightly tier (docs/contributing/testing.md, "The tiers"). A test fails unless this
// table has exactly one row for each workload of `workload/workloads.ts`.

export interface WeightedWorkload {
  /** The number of seeds in each round. At least 1. */
  readonly weight: number
  /** The flags of its runs. Rounds take these sets in turn. */
  readonly flagSets: readonly (readonly string[])[]
}

/** In the first set each seed picks its features, and the second enables all features. */
const whole = [[], ['--near', '--cache', '--moves', '--plans', '--slot-moves']]
/** For workloads whose operations `combined` also has, so that shorter runs suffice. */
const brief = whole.map((flags) => ['--time', '20', ...flags])
/** For workloads that run alone. Their clients hardly pause, so many short runs reach more orders of faults than a few long ones. */
const dense = [[], ['--slot-moves']].map((flags) => ['--time', '4', '--shards', '2', ...flags])
/** For a workload that runs alone, and needs several rounds of some seconds each. */
const rounds = [[], ['--near', '--slot-moves']].map((flags) => ['--time', '8', '--shards', '2', ...flags])
/** For workloads that write what only a newer level allows. */
const upgrades = dense.map((flags) => [...flags, '--upgrade'])
/** For a workload whose writes the nodes should also refuse. */
const refusals = dense.map((flags) => [...flags, '--faults', 'disk-full,transfer'])
const largePrograms = ['--time', '4', '--shards', '2', '--slot-moves', '--large']
/** A third of the seeds of `dense` have large programs. The last set gives them to every seed. */
const programs = [...dense, largePrograms]
/** For a workload that also reads with Quorate's client. `--near` fails a run that only sends programs, which no near cache can answer. */
const programsAndReads = [...dense, [...largePrograms, '--near']]

export const workloadWeights: Readonly<Record<string, WeightedWorkload>> = {
  register: { weight: 1, flagSets: brief },
  cas: { weight: 1, flagSets: brief },
  counter: { weight: 1, flagSets: brief },
  deadlines: { weight: 2, flagSets: brief },
  readers: { weight: 1, flagSets: brief },
  windows: { weight: 2, flagSets: whole },
  limits: { weight: 4, flagSets: whole },
  set: { weight: 2, flagSets: whole },
  scan: { weight: 2, flagSets: brief },
  transfers: { weight: 2, flagSets: whole },
  fills: { weight: 2, flagSets: whole },
  loads: { weight: 20, flagSets: rounds },
  tags: { weight: 30, flagSets: dense },
  scripts: { weight: 30, flagSets: programsAndReads },
  queues: { weight: 30, flagSets: programs },
  'consumer-groups': { weight: 10, flagSets: programs },
  'evicting-database': { weight: 10, flagSets: programs },
  'field-expiry': { weight: 10, flagSets: programs },
  'refusing-cache': { weight: 10, flagSets: programs.map((flags) => [...flags, '--plans']) },
  'kept-entries': { weight: 4, flagSets: dense.map((flags) => [...flags, '--cache']) },
  'long-strings': { weight: 4, flagSets: [...programs, ...upgrades] },
  contention: {
    weight: 30,
    flagSets: [...dense, ['--time', '4', '--shards', '1', '--faults', 'transfer,members']],
  },
  'stored-replies': { weight: 10, flagSets: [...dense, ...upgrades] },
  tracking: { weight: 10, flagSets: dense },
  resends: { weight: 4, flagSets: brief },
  buffers: { weight: 10, flagSets: dense },
  'whole-commands': { weight: 20, flagSets: [...dense, ...upgrades] },
  'serial-order': { weight: 20, flagSets: dense },
  'write-order': { weight: 20, flagSets: [...dense, ...refusals, ...upgrades] },
  removals: { weight: 10, flagSets: [...dense, ...upgrades] },
  bank: { weight: 30, flagSets: [...dense, ...upgrades] },
  locks: { weight: 4, flagSets: whole },
  watch: { weight: 2, flagSets: whole },
  large: { weight: 1, flagSets: brief },
  'long-keys': { weight: 10, flagSets: upgrades },
  // These two need real processes, so they have flags of `quorate-harness run`.
  'large-calls': { weight: 1, flagSets: [['--nemesis', 'crash,partition,members,slots', '--near']] },
  overload: {
    weight: 1,
    flagSets: [
      ['--nemesis', 'none', '--time', '30'],
      ['--nemesis', 'crash', '--time', '30'],
    ],
  },
  mixed: { weight: 1, flagSets: brief },
  combined: { weight: 10, flagSets: whole },
}
