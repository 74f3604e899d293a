import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { nemeses } from '../../../src/shared/nemesis/nemeses.ts'
import type { Nemesis } from '../../../src/shared/nemesis/fault.ts'
import { NemesisRounds, CONCURRENT_FAULTS_MAX } from '../../../src/real/trial/rounds.ts'

const SEED = 17

/** Lets all that are drawn strike, round by round. */
function strike(rounds: NemesisRounds, count: number): (readonly Nemesis[])[] {
  return Array.from({ length: count }, () => {
    const drawn = rounds.draw()
    for (const nemesis of drawn) rounds.recordInjection(nemesis)
    return drawn
  })
}

it('the rounds give every nemesis a turn, however many nemeses there are', () => {
  const rounds = new NemesisRounds(nemeses, createSeededRandom(SEED))
  const needed = rounds.missing
  expect(needed).toBe(Math.ceil(nemeses.length / CONCURRENT_FAULTS_MAX))
  expect(new Set(strike(rounds, needed).flat())).toEqual(new Set(nemeses))
  expect(rounds.missing).toBe(0)
})

it('a nemesis that could not inject its fault is drawn again in the next round', () => {
  const [late, ...others] = nemeses
  const rounds = new NemesisRounds(nemeses, createSeededRandom(SEED))
  for (const nemesis of others) rounds.recordInjection(nemesis)
  expect(rounds.draw()).toContain(late)
  expect(rounds.draw()).toContain(late)
  expect(rounds.missing).toBe(1)
})

it('a round never has two nemeses that destroy data', () => {
  const drawn = strike(new NemesisRounds(nemeses, createSeededRandom(SEED)), 200)
  const destroyers = drawn.map((round) => round.filter(({ destroysData }) => destroysData === true).length)
  expect(Math.max(...destroyers)).toBe(1)
})

it('every round has all nemeses if they fit into one round', () => {
  const few = nemeses.filter(({ destroysData }) => destroysData !== true).slice(0, CONCURRENT_FAULTS_MAX)
  const drawn = strike(new NemesisRounds(few, createSeededRandom(SEED)), 5)
  expect(drawn.map((round) => new Set(round))).toEqual(drawn.map(() => new Set(few)))
})
