// The host can name the first candidate of a new group. The other voters still campaign if that candidate fails.
import { expect, it } from 'vitest'
import { LATE, SingleReplica } from './support/single-replica.ts'

/** Returns when replica 1 asks for pre-votes that nobody answers, in ms since its creation. */
function preVoteTimes(candidate: number): number[] {
  const replica = new SingleReplica({ firstElection: { candidate, at: LATE } })
  const times: number[] = []
  for (; replica.now <= LATE + 1_200; replica.now += 100)
    if (replica.step({ type: 'tick' }).send.length > 0) times.push(replica.now - LATE)
  return times
}

it('the first candidate asks at every tick for one election timeout, and then as rarely as any voter', () => {
  expect(preVoteTimes(1)).toEqual([0, 100, 200, 300, 400, 500, 600, 900, 1_200])
})

it('another voter campaigns one election timeout after its creation', () => {
  expect(preVoteTimes(2)).toEqual([300, 600, 900, 1_200])
})
