// A seed of the workload `bank` in a file of its own, so that a mutant can name it.
import { expect, it } from 'vitest'
import { bank } from '../../../src/shared/workload/bank.ts'
import { runSeed } from '../../../src/simulator/seed/run-seed.ts'

it('functions and Redis clients conserve money, and apply each payment as often as they report', async () => {
  const options = { seconds: 2, shards: 2, slotMoves: true, isOld: false, isSlow: false }
  const { violations, tally, slotsMoved } = await runSeed(3, { ...options, workloads: [bank] })
  expect(violations).toEqual([])
  expect(slotsMoved).toBeGreaterThan(0)
  for (const name of [
    'audits of the ledger',
    'payments without collections',
    'runs of audits discarded',
    'payments with an unknown outcome',
    'payments by WATCH',
    'missing accounts watched',
  ])
    expect(tally[name], name).toBeGreaterThan(0)
})
