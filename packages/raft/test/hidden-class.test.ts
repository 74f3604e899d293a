// Speed that no other test measures: hosts ask each of their replicas many times for every entry.
import { execFileSync } from 'node:child_process'
import { setFlagsFromString } from 'node:v8'
import { runInThisContext } from 'node:vm'
import { expect, it } from 'vitest'
import { createRaft, type Raft } from '../src/index.ts'

setFlagsFromString('--allow-natives-syntax')
const haveOneClass = runInThisContext('(a, b) => %HaveSameMap(a, b) && %HasFastProperties(a)') as (
  a: object,
  b: object,
) => boolean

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
  // Optimized code may return any whole double as a small integer, and other tests of this process have optimized the sort.
  const program = `
    import { quorumIndex, quorumValue } from '${new URL('../src/quorum.ts', import.meta.url).href}'
    const configuration = { voters: [1, 2, 3], outgoing: [], learners: [], learnersNext: [] }
    for (let warm = 0; warm < 200; warm += 1) quorumValue(configuration, (voter) => voter + 0.5)
    const isSmallInteger = (quorum) => %IsSmi(quorum(configuration, (voter) => voter))
    console.log(JSON.stringify({ index: isSmallInteger(quorumIndex), value: isSmallInteger(quorumValue) }))`
  const flags = ['--allow-natives-syntax', '--no-turbofan', '--no-maglev', '--input-type=module']
  const output = execFileSync(process.execPath, [...flags, '--eval', program], { stdio: 'pipe' })
  // The unrounded value proves that the check can fail.
  expect(JSON.parse(output.toString())).toEqual({ index: true, value: false })
})
