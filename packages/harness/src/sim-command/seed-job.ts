// An order to run a seed, with options that replace some of what the seed draws.
import { resolvePlugins } from '../command/resolve-plugin.ts'
import { parseSchedule } from '../schedule/schedule.ts'
import { runSeed, type RunOptions, type SeedResult } from '../simulation/run-seed.ts'
import type { Workload } from '../workload/workload.ts'
import { workloads } from '../workload/workloads.ts'

/** Options for every seed of a command, in place of what each draws. */
export interface CommonSeedOptions extends Pick<
  RunOptions,
  'seconds' | 'shards' | 'cache' | 'relocations' | 'plans' | 'slotMoves' | 'near'
> {
  /** Names of workloads and paths of modules, with commas between them. */
  readonly workload?: string | undefined
}

export interface SeedJob extends CommonSeedOptions {
  readonly seed: number
  /** The text of exactly those faults that are injected; undefined: the seed draws them. */
  readonly schedule?: string | undefined
}

export type RunObservers = Pick<RunOptions, 'sink' | 'message'>

/** Runs a seed. Rejects before anything runs if its schedule or its workloads cannot be followed. */
export async function runSeedJob(
  { seed, schedule, workload, ...common }: SeedJob,
  observers: RunObservers = {},
): Promise<SeedResult> {
  const faults = schedule === undefined ? undefined : parseSchedule(schedule)
  return runSeed(seed, {
    ...common,
    schedule: faults,
    workloads: await findWorkloads(workload),
    ...observers,
  })
}

/** Rejects if the list names something that is no workload, or one that cannot be simulated. */
export async function findWorkloads(list = ''): Promise<Workload[]> {
  const found = await resolvePlugins('workload', list, workloads)
  const overloading = found.find(({ overloads }) => overloads === true)
  if (overloading !== undefined)
    throw new Error(`${overloading.name} needs real processes: work takes no time on a simulated node`)
  return found
}
