// Runs the simulator's seeds for the tests of one file.
import path from 'node:path'
import { beforeAll, expect } from 'vitest'
import type { SeedJob } from '../../src/sim-command/seed-job.ts'
import { defaultEnvironment, runSeeds } from '../../src/sim-command/worker-pool.ts'
import type { SeedResult } from '../../src/scenario/run-seed.ts'

const program = path.resolve(import.meta.dirname, '../../dist/main-sim.js')

/**
 * Runs the seeds before the file's tests. Two processes share them, because each process needs seconds until its code is compiled. Returns
 * a function that gives the result of a seed, and fails if the seed has a violation.
 */
export function simulateBeforeAll(jobs: readonly SeedJob[]): (seed: number) => SeedResult {
  const results = new Map<number, SeedResult>()
  beforeAll(async () => {
    await runSeeds(program, jobs, 2, defaultEnvironment, (report) => {
      if ('error' in report) throw new Error(`seed ${report.seed}: ${report.error}`)
      results.set(report.seed, report.result)
    })
  }, 900_000)
  return (seed) => {
    const result = results.get(seed)
    if (result === undefined) throw new Error(`seed ${seed} did not run`)
    expect(result.violations).toEqual([])
    return result
  }
}
