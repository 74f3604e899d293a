// Speed that no other test measures: hosts ask each of their replicas many times for every entry.
import { setFlagsFromString } from 'node:v8'
import { runInThisContext } from 'node:vm'
import { expect, it } from 'vitest'
import { createRaft, type Raft } from '../src/index.ts'
import { quorumIndex, quorumValue } from '../src/quorum.ts'

setFlagsFromString('--allow-natives-syntax')
const haveOneClass = runInThisContext('(a, b) => %HaveSameMap(a, b) && %HasFastProperties(a)') as (
  a: object,
  b: object,
) => boolean
const isSmallInteger = runInThisContext('(value) => %IsSmi(value)') as (value: number) => boolean

const replica = (startedAt: number): Raft =>
  createRaft({
    self: 1,
    startedAt,
    draw: 0.5,
    recovered: {
      hardState: { currentTerm: 0, votedFor: null },
      compacted: { index: 0, term: 0 },
      terms: [],
      lastIndex: 0,
      configurations: [
        { index: 0, configuration: { voters: [1], outgoing: [], learners: [], learnersNext: [] } },
      ],
      commitIndex: 0,
      appliedIndex: 0,
    },
  })

it('all replicas share one V8 hidden class, and so do their images', () => {
  const [one, other] = [replica(1.5), replica(2.5)]
  expect(haveOneClass(one, other)).toBe(true)
  for (const raft of [one, other]) raft.step({ type: 'tick', now: 5_000.5, draw: 0.25 })
  // The first few objects share a hidden class however they are made.
  for (let warm = 0; warm < 200; warm += 1) one.image()
  expect(haveOneClass(one.image(), other.image())).toBe(true)
  // Proves that the check can fail.
  expect(haveOneClass({ now: 1.5 }, { later: 1.5 })).toBe(false)
})

it('the index of a quorum stays a small integer after the sort has handled times', () => {
  const configuration = { voters: [1, 2, 3], outgoing: [], learners: [], learnersNext: [] }
  // These calls are too few for optimized code, which may return a whole double as a small integer.
  for (let warm = 0; warm < 30; warm += 1) quorumValue(configuration, (voter) => voter + 0.5)
  expect(isSmallInteger(quorumIndex(configuration, (voter) => voter))).toBe(true)
  // Proves that the check can fail.
  expect(isSmallInteger(quorumValue(configuration, (voter) => voter))).toBe(false)
})
