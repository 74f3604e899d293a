// Whole moves between real state machines (docs/internals/shards.md, "Moving slots"). For a long run: SLOT_RUNS=20000.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SlotWorld } from '../support/slot-world.ts'

const RUNS = Number(process.env['SLOT_RUNS'] ?? 30)

test.each([
  [2, 0],
  [3, 0],
  [3, 1],
])(
  'rules 17, 18, 24, 25: each slot has one owner and applies every write exactly once (%d shards, %d old clients)',
  async (shards, oldClients) => {
    const reached = new Set<string>()
    await fc.assert(
      fc.property(fc.array(fc.nat(), { maxLength: 250, size: 'max' }), (numbers) => {
        const world = new SlotWorld(shards, oldClients)
        for (const number of numbers) world.step(number)
        world.finish()
        for (const what of world.reached) reached.add(what)
      }),
      { numRuns: RUNS, endOnFailure: RUNS > 30 },
    )
    const steps = ['expect', 'freeze', 'stage', 'repair', 'accept', 'drop', 'thaw', 'purge']
    expect([...reached]).toEqual(expect.arrayContaining([...steps, 'counted', 'MOVED', 'MOVED, marked']))
  },
  RUNS * 2_000 + 60_000,
)
