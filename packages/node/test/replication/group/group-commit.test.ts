// The entries of a node's groups leave together while writes keep arriving (docs/internals/node.md, "Group commit").
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { propertySeed } from '../../../../../scripts/property-runs.ts'
import {
  COMMIT_DELAY_MS_MAX,
  DELAYED_TURNS_MAX,
  GroupCommit,
} from '../../../src/replication/group/group-commit.ts'

/** Returns the decision of each turn. Two groups ask in each, and must get the same one. */
function decisions(
  turns: readonly { hasWrites: boolean; ms: number }[],
  { inFlight = 1, hasOwnInFlight = false } = {},
): boolean[] {
  const turn = { number: 0 }
  let nowMs = 0
  const groupCommit = new GroupCommit({ turn, now: () => nowMs })
  for (let group = 0; group < inFlight; group += 1) groupCommit.inFlightChanged(true)
  return turns.map(({ hasWrites, ms }) => {
    if (hasWrites) groupCommit.writeQueued()
    const delays = groupCommit.delays(hasOwnInFlight)
    nowMs += ms
    expect(groupCommit.delays(hasOwnInFlight)).toBe(delays)
    turn.number += 1
    return delays
  })
}

const turnsOf = (...hasWrites: boolean[]) => hasWrites.map((one) => ({ hasWrites: one, ms: 0 }))

it('entries wait while writes arrive, and leave in the first turn without any', () => {
  expect(decisions(turnsOf(true, true, false, true, false))).toEqual([true, true, false, true, false])
})

it('no entry waits unless another group has one in flight', () => {
  expect(decisions(turnsOf(true), { inFlight: 0 })).toEqual([false])
  expect(decisions(turnsOf(true), { inFlight: 1, hasOwnInFlight: true })).toEqual([false])
  expect(decisions(turnsOf(true), { inFlight: 2, hasOwnInFlight: true })).toEqual([true])
})

it('no stream of writes delays an entry beyond the limits of turns and time', async () => {
  const turn = fc.record({ hasWrites: fc.nat(9).map(Boolean), ms: fc.constantFrom(0, 0, 0.5, 2, 30) })
  await fc.assert(
    fc.property(fc.array(turn, { minLength: 30 }), (turns) => {
      let waited = { turns: 0, ms: 0 }
      for (const [at, delays] of decisions(turns).entries()) {
        expect(delays && (waited.turns >= DELAYED_TURNS_MAX || waited.ms >= COMMIT_DELAY_MS_MAX)).toBe(false)
        waited = delays ? { turns: waited.turns + 1, ms: waited.ms + turns[at].ms } : { turns: 0, ms: 0 }
      }
    }),
    { seed: propertySeed(1), numRuns: 50 },
  )
})
