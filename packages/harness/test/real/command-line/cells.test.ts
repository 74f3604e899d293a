import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { planCells } from '../../../src/real/command-line/cells.ts'

const names = (prefix: string) =>
  fc.integer({ min: 1, max: 12 }).map((count) => Array.from({ length: count }, (_, at) => `${prefix}${at}`))

it('the matrix pairs each workload with two nemeses and each nemesis with two workloads, and repeats no pair', async () => {
  await fc.assert(
    fc.property(names('w'), names('n'), (workloads, nemeses) => {
      const cells = planCells(workloads, nemeses)
      expect(new Set(cells.map(({ workload, nemesis }) => `${workload} ${nemesis}`)).size).toBe(cells.length)
      const expected = (others: readonly string[]): number => Math.min(2, others.length)
      for (const name of workloads)
        expect(cells.filter(({ workload }) => workload === name).length).toBeGreaterThanOrEqual(
          expected(nemeses),
        )
      for (const name of nemeses)
        expect(cells.filter(({ nemesis }) => nemesis === name).length).toBeGreaterThanOrEqual(
          expected(workloads),
        )
      expect(cells.length).toBeLessThanOrEqual(2 * (workloads.length + nemeses.length))
    }),
  )
})
