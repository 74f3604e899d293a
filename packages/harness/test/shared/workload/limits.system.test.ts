// The workload `limits` on a simulated cluster. A mutant shows that it finds a faulty node (mutants/rate-limits.txt).
import { expect, it } from 'vitest'
import { parseSchedule } from '../../../src/shared/nemesis/schedule.ts'
import { runSeed } from '../../../src/simulator/seed/run-seed.ts'
import { limits } from '../../../src/shared/workload/limits.ts'

// A leader that hears nobody still replicates its calls but cannot answer them, so the clients retry them at the next leader.
const schedule = parseSchedule(`
  0.3 partition-deaf node=n1 for=1200
  1.8 partition-deaf node=n2 for=1200
  3.3 partition-deaf node=n3 for=1200`)

it.for([1, 5])(
  'a rate limit counts each allowed call once, although failovers make clients retry (seed %i)',
  { timeout: 120_000 },
  async (seed) => {
    const { violations, tally } = await runSeed(seed, {
      workloads: [limits],
      seconds: 5,
      shards: 2,
      isOld: false,
      schedule,
    })
    expect(violations).toEqual([])
    expect(tally['limit calls allowed']).toBeGreaterThan(10)
    expect(tally['limit calls refused']).toBeGreaterThan(10)
  },
)
