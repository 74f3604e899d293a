// A seed of the workload `removals` in a file of its own, so that a mutant can name it.
import { expect, it } from 'vitest'
import { removals } from '../../../src/shared/workload/removals.ts'
import { runSeed } from '../../../src/simulator/seed/run-seed.ts'

it('a removal that has failed is obeyed and repeated, and ends only a loaded entry', async () => {
  const options = { seconds: 3, shards: 2, slotMoves: true, isOld: false, isSlow: false }
  const { violations } = await runSeed(3, { ...options, workloads: [removals] })
  expect(violations).toEqual([])
})
