// Compares the checker with the definition: of small histories it must say what trying every order says.
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { problemOf } from '../src/engines/problem.ts'
import { keyHistoryOf } from '../src/history/key-history.ts'
import { checkHistory, models } from '../src/index.ts'
import { randomHistory } from '../src/proof/random-history.ts'
import { checkWrongRead, compareWithBruteForce, namedModel } from '../src/proof/measurements.ts'
import { bruteForce } from '../src/verdict/brute-force.ts'
import { isLinearizableByDefinition } from './support/naive.ts'

const names = models.map(({ name }) => name)

describe.each(names)('%s', (name) => {
  test('the engines agree with brute force on 600 histories, of which some are illegal', () => {
    const { illegal, differing } = compareWithBruteForce(namedModel(name), 600)
    expect(differing).toEqual([])
    expect(illegal).toBeGreaterThan(20)
  })

  test('the brute-force checker agrees with the definition of linearizability', async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const made = randomHistory(namedModel(name), seed, 5)
        if (made === null) return
        const { history } = made
        const [rows = new Int32Array()] = history.rowsByKey()
        expect(bruteForce(problemOf(keyHistoryOf(history, rows)))).toBe(
          isLinearizableByDefinition(history) ? 'ok' : 'illegal',
        )
      }),
      { numRuns: runsOf(150) },
    )
  })

  test('an illegal history is also illegal without positions, and its minimised evidence is confirmed', async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const made = randomHistory(namedModel(name), seed, 8)
        if (made === null) return
        const { verdict, keys } = checkHistory(made.history)
        expect(checkHistory(made.history, { witness: false }).verdict).toBe(verdict)
        const [key] = keys
        if (key?.verdict !== 'illegal') return
        expect(key.evidence.confirmed).toBe(true)
        expect(key.evidence.parts.length).toBeGreaterThan(0)
      }),
      { numRuns: runsOf(150) },
    )
  })
})

test.each(['register', 'cas-register'])(
  'one wrong read among 2,000 operations on a %s is found, and is the only operation blamed',
  (name) => {
    for (const seed of [1, 2, 3, 4, 5, 6]) {
      const { verdict, isPinpointed, confirmed } = checkWrongRead(namedModel(name), seed)
      expect({ seed, verdict, isPinpointed, confirmed }).toEqual({
        seed,
        verdict: 'illegal',
        isPinpointed: true,
        confirmed: true,
      })
    }
  },
)
