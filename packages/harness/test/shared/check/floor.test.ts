import { describe, expect, it } from 'vitest'
import {
  checkFloor,
  checkLargeProgramFloor,
  checkNearFloor,
  floorFor,
  runFloor,
  type RunSize,
} from '../../../src/shared/check/floor.ts'

/** What a run has to reach, as docs/contributing/testing.md says it. */
const enough: RunSize = {
  simulatedSeconds: 60,
  completedOperations: 300,
  effectiveFaults: 5,
  comparedStates: 10,
  durableWrites: 10,
}

describe('the minimum size of a run', () => {
  it('a run that reaches every minimum passes', () => expect(checkFloor(enough)).toEqual([]))

  it('the minimums scale with the length of the run, but always require one fault', () => {
    expect(floorFor(60)).toEqual(runFloor)
    expect(floorFor(6)).toMatchObject({ simulatedSeconds: 6, completedOperations: 30, effectiveFaults: 1 })
  })

  it.each(Object.keys(enough) as (keyof RunSize)[])('a run fails if its %s is below the minimum', (name) => {
    const little = { ...enough, [name]: enough[name] - 1 }
    expect(checkFloor(little).map(({ message }) => message)).toEqual([
      `the run did too little: ${name} is ${little[name]}, expected at least ${enough[name]}`,
    ])
  })
})

it('a run with large programs needs 20 turns during partial apply, and with near caches 5 reads from memory', () => {
  expect([19, 20].map((turns) => checkLargeProgramFloor(turns).length)).toEqual([1, 0])
  expect([4, 5].map((fromMemory) => checkNearFloor({ lease: 300, fromMemory }, 20, true).length)).toEqual([
    1, 0,
  ])
})
