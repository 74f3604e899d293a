// One short seed of each simulated row of the nightly tier, with each of its sets of flags. Flags that do not suit a workload would
// otherwise fail every night, and hide the seeds that have found a bug.
import path from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { seedJobs } from '../../../src/shared/nightly/jobs.ts'
import { workloadWeights } from '../../../src/shared/nightly/workload-weights.ts'
import { parseSimArguments } from '../../../src/simulator/command-line/arguments.ts'
import {
  defaultEnvironment,
  runSeeds,
  type SeedReport,
} from '../../../src/simulator/command-line/worker-pool.ts'

/** A short run goes on until it has done its minimum. A run between regions has no such minimum, so the nodes stand side by side. */
const SHORT = ['--time', '1', '--shards', '2', '--slow', 'off', '--old', 'off']
/** In one second, this workload's near caches serve about a third of its reads, which is just the share that a run must reach. */
const LONGER: Readonly<Record<string, readonly string[]>> = { windows: ['--time', '20'] }

const cases = Object.entries(workloadWeights).flatMap(([workload, { flagSets }]) =>
  flagSets.flatMap((flags, round) => {
    const night = seedJobs(1, round, '.').find(({ seeds }) => seeds?.workload === workload)
    if (night?.script !== 'sim') return []
    const { common, seeds } = parseSimArguments([...night.args, ...SHORT, ...(LONGER[workload] ?? [])])
    return [{ workload, flags: flags.join(' '), job: { ...common, seed: seeds[0] ?? 0 } }]
  }),
)

const program = path.resolve(import.meta.dirname, '../../../src/main-sim.ts')
/** No two of the cases have the same seed. */
const reports = new Map<number, SeedReport>()

beforeAll(async () => {
  const jobs = cases.map(({ job }) => job)
  await runSeeds(program, jobs, 2, defaultEnvironment, (report) => void reports.set(report.seed, report))
}, 900_000)

it.each(cases)('a short seed of $workload passes with the flags $flags', ({ job }) => {
  const report = reports.get(job.seed)
  expect(report !== undefined && 'result' in report ? report.result.violations : report).toEqual([])
})
