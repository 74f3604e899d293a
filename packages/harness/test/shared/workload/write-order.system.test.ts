// A seed of the workload `write-order` in a file of its own, so that a mutant can name it.
import { expect, it } from 'vitest'
import { writeOrder } from '../../../src/shared/workload/write-order.ts'
import { runSeed } from '../../../src/simulator/seed/run-seed.ts'

it("one client's writes of a key apply in the order of their calls, and a series takes one round trip", async () => {
  const options = { seconds: 3, shards: 2, slotMoves: true, isOld: false, isSlow: false }
  const { violations, tally } = await runSeed(3, { ...options, workloads: [writeOrder] })
  expect(violations).toEqual([])
  for (const outcome of ['ok', 'not-done', 'unknown'])
    expect(tally[`ordered pushes ${outcome}`], outcome).toBeGreaterThan(0)
})
