// A minimised history proves something only if each step that made it keeps legal histories legal.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { keyHistoryOf } from '../src/history/key-history.ts'
import { models } from '../src/index.ts'
import { randomHistory } from '../src/proof/random-history.ts'
import { bruteForce } from '../src/verdict/brute-force.ts'
import { prefixUntil, leaveOut } from '../src/verdict/minimise.ts'
import { type OperationRef, SubHistories } from '../src/verdict/sub-histories.ts'

const names = models.map(({ name }) => name)

function legalSubHistories(
  name: string,
  seed: number,
): { histories: SubHistories; all: OperationRef[] } | null {
  const model = models.find((known) => known.name === name)
  const made = model === undefined ? null : randomHistory(model, seed, 8)
  if (made === null) return null
  const [rows = new Int32Array()] = made.history.rowsByKey()
  const histories = new SubHistories(keyHistoryOf(made.history, rows))
  const all = histories.all()
  return bruteForce(histories.problem(all)) === 'ok' ? { histories, all } : null
}

test.each(names)(
  'every sub-history that the minimiser can make from a legal history of a %s is legal',
  async (name) => {
    await fc.assert(
      fc.property(fc.nat(), fc.nat(), fc.nat(255), fc.nat(255), (seed, end, chosen, loose) => {
        const legal = legalSubHistories(name, seed)
        if (legal === null) return
        const { histories, all } = legal
        const isIn = (bits: number, at: number) => ((bits >> at) & 1) === 1
        const looser = all.map((part, at) => {
          const effect = histories.effect(part)
          return effect !== null && effect.leadsTo >= 0 && isIn(loose, at) ? { ...part, loose: true } : part
        })
        const begun = prefixUntil(histories, looser, end % (2 * all.length))
        const left = leaveOut(histories, begun, new Set(begun.filter((_, at) => isIn(chosen, at))))
        expect(bruteForce(histories.problem(left))).toBe('ok')
      }),
      { numRuns: runsOf(4_000) },
    )
  },
)
