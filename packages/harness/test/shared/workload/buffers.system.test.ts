// Seeds of the workload `buffers` in a file of their own, so that a mutant can name them.
import { expect, it } from 'vitest'
import { runSeed } from '../../../src/simulator/seed/run-seed.ts'
import { buffers } from '../../../src/shared/workload/buffers.ts'

it.each([6, 7])('no view outlives its buffer under the faults of seed %i', async (seed) => {
  const { violations } = await runSeed(seed, { seconds: 2, workloads: [buffers], isOld: false })
  expect(violations).toEqual([])
})
