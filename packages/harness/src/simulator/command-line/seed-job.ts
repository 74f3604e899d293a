// A job that runs one seed, with options that override some of the seed's random choices.
import { resolvePlugins } from '../../shared/command-line/resolve-plugin.ts'
import { parseSchedule } from '../../shared/nemesis/schedule.ts'
import { runSeed, type RunOptions, type SeedResult } from '../seed/run-seed.ts'
import { loadBuild } from '../cluster/other-build.ts'
import type { Tenant } from '../../shared/workload/tenant.ts'
import type { Workload } from '../../shared/workload/workload.ts'
import { workloads } from '../../shared/workload/workloads.ts'

/** Options that apply to every seed of a command, and override the seed's random choices. */
export interface CommonSeedOptions extends Pick<
  RunOptions,
  | 'seconds'
  | 'shards'
  | 'cache'
  | 'isSlow'
  | 'isOld'
  | 'hasValueFiles'
  | 'faults'
  | 'relocations'
  | 'plans'
  | 'grow'
  | 'slotMoves'
  | 'near'
  | 'large'
  | 'upgrade'
  | keyof Tenant
> {
  /** A comma-separated list of workload names and module paths. */
  readonly workload?: string | undefined
  /** The directory of another build, which some nodes run. */
  readonly checkout?: string | undefined
}

export interface SeedJob extends CommonSeedOptions {
  readonly seed: number
  /** The exact faults to inject, as schedule text. If undefined, the faults are generated from the seed. */
  readonly schedule?: string | undefined
}

export type RunObservers = Pick<RunOptions, 'sink' | 'message'>

/** Runs a seed. Rejects before starting if the schedule or the workloads are invalid. */
export async function runSeedJob(
  { seed, schedule, workload, checkout, ...common }: SeedJob,
  observers: RunObservers = {},
): Promise<SeedResult> {
  const faults = schedule === undefined ? undefined : parseSchedule(schedule)
  return runSeed(seed, {
    ...common,
    schedule: faults,
    workloads: await findWorkloads(workload),
    otherBuild: checkout === undefined ? undefined : await loadBuild(checkout),
    ...observers,
  })
}

/** Resolves a list of workloads. Rejects if a workload is unknown or cannot be simulated. */
export async function findWorkloads(list = ''): Promise<Workload[]> {
  const found = await resolvePlugins('workload', list, workloads)
  for (const { name, whyNotSimulated } of found)
    if (whyNotSimulated !== undefined) throw new Error(`${name} needs real processes: ${whyNotSimulated}`)
  return found
}
