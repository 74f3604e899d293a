import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { KeySets } from '../src/workload/key-sets.ts'

const MINUTE_MS = 60_000

it('gives clients new keys each minute, and keeps the old ones for the last reads', () => {
  let nowMs = 5
  const shape = {
    registerKeys: 2,
    counterKeys: 0,
    suffix: '.own',
    thinkMsMean: 1,
    weights: { get: 1, set: 0, cas: 0, incr: 0, del: 0 },
  }
  const sets = new KeySets(shape, createSeededRandom(1), () => nowMs)
  const planner = sets.plannerOf('client')
  expect(sets.current()).toEqual(['key-0.own', 'key-1.own'])
  nowMs += MINUTE_MS - 1
  expect(sets.plannerOf('client')).toBe(planner)
  nowMs += 1
  expect(sets.current()).toEqual(['key-0.own-1', 'key-1.own-1'])
  expect(sets.current()).toContain(sets.plannerOf('client').next().key)
  expect(sets.all()).toEqual(['key-0.own', 'key-1.own', 'key-0.own-1', 'key-1.own-1'])
})
