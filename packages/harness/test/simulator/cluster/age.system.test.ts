// A simulated cluster that starts old keeps every guarantee while its counters and clocks cross their boundaries.
import { expect, it } from 'vitest'
import { parseSchedule } from '../../../src/shared/nemesis/schedule.ts'
import { runSeed } from '../../../src/simulator/seed/run-seed.ts'
import { agedCounters, Crossings } from '../../../src/simulator/cluster/crossings.ts'

// The change of members advances the epoch, and the power loss makes all nodes read the large numbers from their disks.
const schedule = parseSchedule(`
  2.4 members group=1 nodes=n2,n3,n4 for=1000 withdraw=never
  3.2 power-loss-all nodes=n1,n2,n3,n4 for=100 back=50,50,50,50`)

it('every counter and clock of an old cluster crosses 2^32 under faults', { timeout: 600_000 }, async () => {
  const failedCalls: string[] = []
  const { plan, violations, crossed } = await runSeed(92, {
    isOld: true,
    isSlow: false,
    hasValueFiles: false,
    faults: ['members'],
    seconds: 5,
    shards: 1,
    schedule,
    // The checkers accept failed calls. These faults are short, so only a client that is pinned to one node may have any.
    sink: ({ process, text }) => {
      if (/^(fail|info) /.test(text) && !process.includes('-at-')) failedCalls.push(`${process} ${text}`)
    },
  })
  expect(plan.age?.bits).toBe(32)
  expect(violations).toEqual([])
  expect(failedCalls).toEqual([])
  expect(crossed).toEqual(agedCounters)
})

it('a counter has crossed only if one owner shows it below the boundary and then beyond', () => {
  const crossings = new Crossings({ bits: 32 })
  crossings.observe('indexes', 1, 2 ** 32 - 2)
  crossings.observe('indexes', 1, 2 ** 32 - 1)
  crossings.observe('indexes', 2, 2 ** 32)
  crossings.observe('terms', 1, 2 ** 32)
  expect(crossings.crossed).toEqual([])
  crossings.observe('indexes', 1, 2 ** 32)
  expect(crossings.crossed).toEqual(['indexes'])
})
