// Steps of moves in any order, with everything else that may happen to a shard, compared with the naive model. For a long run:
// SLOT_RUNS=20000.
import { slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { deadlineSteps, manyKeys } from '../support/deadline-steps.ts'
import { GROUP } from '../support/replica.ts'
import { ShardScenarioRun } from '../support/run-scenario.ts'
import { allKeys, allSteps, unservedKey, withMoves } from '../support/scenario.ts'

const RUNS = Number(process.env['SLOT_RUNS'] ?? 30)
const TIMEOUT_MS = 60_000 + RUNS * 2_000
const windows = fc.constantFrom(1, 2, 5, 1_000)
const hotSizes = fc.constantFrom(0, 100, 400, 1_000_000)

/** Returns how often each state of a slot was seen, for the test to know that it went everywhere. */
function count(run: ShardScenarioRun, seen: Map<string, number>): void {
  for (const { state } of Object.values(run.model.owners)) seen.set(state, (seen.get(state) ?? 0) + 1)
}

test(
  'late, repeated and unrelated steps of slot moves change the state exactly as the model does',
  async () => {
    const keys = [...allKeys, unservedKey]
    const seen = new Map<string, number>()
    await fc.assert(
      fc.property(withMoves(allSteps, keys), hotSizes, windows, (steps, hotBytesMax, window) => {
        const run = new ShardScenarioRun(hotBytesMax, window)
        for (const step of steps) run.step(step)
        run.finish(keys)
        count(run, seen)
      }),
      { numRuns: 2 * RUNS },
    )
    for (const state of ['none', 'owned', 'gone', 'arriving'])
      expect(seen.get(state), state).toBeGreaterThan(RUNS / 4)
  },
  TIMEOUT_MS,
)

test(
  'rule 22: sweeps remove all expired entries while slots move, however few deadlines fit in memory',
  async () => {
    const seen = new Map<string, number>()
    await fc.assert(
      fc.property(withMoves(deadlineSteps, manyKeys), hotSizes, windows, (steps, hotBytesMax, window) => {
        const run = new ShardScenarioRun(hotBytesMax, window, manyKeys)
        for (const step of steps) run.step(step)
        run.finish(manyKeys)
        count(run, seen)
      }),
      { numRuns: RUNS },
    )
    expect(seen.get('gone')).toBeGreaterThan(RUNS)
  },
  TIMEOUT_MS,
)

test('a purge that deletes all rows of a slot at once keeps the epoch, and a partial purge resets it', () => {
  const keys = ['{1}', 'user:{1}'].map((name) => new TextEncoder().encode(name))
  const move = { do: 'slots', deadlines: [], fits: true, isAlone: true } as const
  const ownerAfterPurgeOf = (purged: readonly Uint8Array[]) => {
    const run = new ShardScenarioRun(0, undefined, keys)
    const commands = keys.map((key, at) => ({
      op: 'set' as const,
      sequence: at + 1,
      notAfter: Number.MAX_SAFE_INTEGER,
      key,
      value: { type: 'integer', integer: 1 } as const,
      condition: { type: 'always' } as const,
      ttl: 0,
    }))
    run.append(0, {
      kind: 'commands',
      group: GROUP,
      session: { group: GROUP, version: 1 },
      ackedUpTo: 0,
      commands,
    })
    run.step({ ...move, what: 'freeze', which: 'next', keys })
    run.step({ ...move, what: 'purge', which: 'newest', keys: purged })
    return run.replica.state.slotOwner(slotOf(keys[0] ?? unservedKey))
  }
  expect(ownerAfterPurgeOf(keys)).toMatchObject({ state: 'none', epoch: 4 })
  expect(ownerAfterPurgeOf(keys.slice(1))).toMatchObject({ state: 'gone', epoch: 0 })
})
