import { expect, it } from 'vitest'
import { findElections } from '../../../src/shared/workload/elections.ts'
import type { FaultRecord, LeadersSample } from '../../../src/shared/history/run-events.ts'

const at = (atMs: number, machine: string, term: number): LeadersSample => ({
  atMs,
  leading: [{ machine, group: '1', term }],
})

const fault = { fromMs: 5_000, toMs: 6_000 } as FaultRecord
const none: LeadersSample = { atMs: 2_000, leading: [] }

it('findElections counts the elections between the start of the load and the first fault', () => {
  const leaders = [at(0, 'n1', 3), at(1_000, 'n2', 4), none, at(3_000, 'n1', 5), at(5_500, 'n3', 6)]
  const found = (faults: readonly FaultRecord[], term: number): number =>
    findElections({ faults, leaders }, at(0, 'n1', term).leading).length
  expect(found([], 3)).toBe(3)
  expect(found([], 4)).toBe(2)
  expect(found([fault], 4)).toBe(1)
})

it('findElections ignores a leader that stays, and a deposed leader with an older term', () => {
  const leaders = [at(0, 'n1', 3), none, at(3_000, 'n1', 3), at(4_000, 'n2', 2)]
  expect(findElections({ faults: [], leaders }, at(0, 'n1', 3).leading)).toEqual([])
})
