import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { FrequentItems } from '../../../src/observability/hot/frequent-items.ts'

it('FrequentItems finds the heaviest names, never overcounts, and undercounts by at most 0.1% of the total weight', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 50 }), fc.integer({ min: 3000, max: 30_000 }), (weight, others) => {
      const items = new FrequentItems(() => undefined)
      const truth = new Map<string, number>()
      const add = (name: string, by: number): void => {
        items.add(name, by)
        truth.set(name, (truth.get(name) ?? 0) + by)
      }
      for (let at = 0; at < others; at += 1) {
        add(`light ${at}`, 1 + (at % 3))
        // A hundredth of all weight, and a fiftieth.
        if (at % 100 === 0) add('heavy', 200 + weight)
        if (at % 50 === 0) add('heavier', 200 + weight)
      }
      const total = [...truth.values()].reduce((sum, one) => sum + one)
      expect(items.total).toBe(total)
      expect(items.top(2).map(({ name }) => name)).toEqual(['heavier', 'heavy'])
      const miscounted = items.top(Infinity).filter(({ name, weight: counted }) => {
        const exact = truth.get(name) ?? 0
        return !(counted <= exact && counted >= exact - total / 1000)
      })
      expect(miscounted).toEqual([])
      expect(items.top(Infinity).length).toBeLessThanOrEqual(2000)
    }),
    { numRuns: 20 },
  )
})

it('names of 16 KiB are counted apart, and reported whole', () => {
  const items = new FrequentItems(() => undefined)
  const nameOf = (at: number): string => String(at).padStart(16_384, 'k')
  items.add(nameOf(0), 5)
  for (let at = 0; at < 2_100; at += 1) items.add(nameOf(at))
  expect(items.top(1)).toEqual([{ name: nameOf(0), weight: 5 }])
})
