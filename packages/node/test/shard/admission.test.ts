// Admission to a bounded shard, with a real state and everything that may happen between a proposal and its application.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Body, BoundedShard, BYTES_MAX } from '../support/bounded-shard.ts'

const SECONDS_MAX = 40

type Step =
  | { readonly do: 'write'; readonly commands: readonly Body[] }
  | { readonly do: 'propose' }
  | { readonly do: 'apply' }
  /** Another leader takes over: of the log above the applied index only `kept` entries are left. */
  | { readonly do: 'lead'; readonly kept: number }

const key = fc.nat(60)
const body: fc.Arbitrary<Body> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      op: fc.constant('set' as const),
      key,
      length: fc.nat(300),
      pins: fc.nat(15).map((draw) => draw === 0),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      op: fc.constantFrom('incr' as const, 'incr' as const, 'del' as const, 'touch' as const),
      key,
    }),
  },
)
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      do: fc.constant('write' as const),
      commands: fc.array(body, { minLength: 1, maxLength: 12 }),
    }),
  },
  { weight: 12, arbitrary: fc.constantFrom<Step>({ do: 'propose' }, { do: 'apply' }, { do: 'apply' }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('lead' as const), kept: fc.nat(4) }) },
)

it('admission keeps a shard within 1.25 times its limit and pinned bytes within a tenth, across leader changes', async () => {
  let [refused, evicted] = [0, 0]
  const property = fc.property(fc.array(step, { maxLength: 120, size: 'max' }), async (steps) => {
    const world = new BoundedShard()
    for (const one of steps) {
      if (one.do === 'write') world.write(one.commands)
      else if (one.do === 'lead') world.lead(one.kept)
      else world[one.do]()
      // Lets scans of the store end, and looks again where a look was put off.
      const due = [...world.timers]
      for (const run of due) {
        world.timers.delete(run)
        run()
      }
      for (let turn = 0; turn < 40; turn += 1) await Promise.resolve()
      const { bytes, pinnedBytes } = world.state.stats
      expect(bytes).toBeLessThanOrEqual(BYTES_MAX * 1.25)
      expect(pinnedBytes).toBeLessThanOrEqual(BYTES_MAX / 10)
    }
    refused += world.refused
    evicted += world.state.counts.evictions
  })
  // A failing run takes long to shrink.
  await fc.assert(property, { numRuns: 150, plugins: [fc.interruptAfterTimeLimit(SECONDS_MAX * 1_000)] })
  // The bounds above would also hold for a shard that takes nothing.
  expect(refused).toBeGreaterThan(100)
  expect(evicted).toBeGreaterThan(100)
})
