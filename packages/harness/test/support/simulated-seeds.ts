// Runs the simulator's seeds for the tests of one file.
import path from 'node:path'
import { beforeAll, expect } from 'vitest'
import type { SeedJob } from '../../src/simulator/command-line/seed-job.ts'
import { defaultEnvironment, runSeeds } from '../../src/simulator/command-line/worker-pool.ts'
import type { SeedResult } from '../../src/simulator/seed/run-seed.ts'

const program = path.resolve(import.meta.dirname, '../../src/main-sim.ts')

/**
 * Runs the jobs before the file's tests. One process runs them all, because compiling its code costs as much as a seed or two. Returns a
 * function that gives the result of a job, or of the first job with a seed, and fails if the run has a violation.
 *
 * A cluster starts new unless its job sets `isOld`, because tests choose their seeds for the events of one particular run.
 */
export function simulateBeforeAll(jobs: readonly SeedJob[]): (wanted: SeedJob | number) => SeedResult {
  // A single process reports in the order of the jobs.
  const results: SeedResult[] = []
  beforeAll(async () => {
    const pinned = jobs.map((job) => ({ isOld: false, ...job }))
    await runSeeds(program, pinned, 1, defaultEnvironment, (report) => {
      if ('error' in report) throw new Error(`seed ${report.seed}: ${report.error}`)
      results.push(report.result)
    })
  }, 900_000)
  return (wanted) => {
    const result = results[jobs.findIndex((job) => job === wanted || job.seed === wanted)]
    if (result === undefined) throw new Error(`${JSON.stringify(wanted)} did not run`)
    expect(result.violations).toEqual([])
    return result
  }
}
