// Defines a test for each cell of the feature table (README.md).
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Column } from './column.ts'
import { limitOf } from './limits.ts'
import { wordsOf } from './manual.ts'
import type { AppOf, Row } from './row.ts'
import { rows } from './rows/index.ts'
import { Scenario } from './scenario.ts'

/** A column starts, waits for and restarts several processes, and gets as long as the other tests that do so. */
const COLUMN_MS_MAX = 240_000

export const rowsOf = (column: Column): Row[] => rows.filter(({ name }) => column.rows?.test(name) ?? true)

export function testColumns(columns: readonly Column[]): void {
  describe.each(columns.map((column) => [column.name, column] as const))('%s', (_, column) => {
    const scenario = new Scenario(rowsOf(column))
    let appOf: AppOf
    beforeAll(async () => {
      appOf = await column.run(scenario)
    }, COLUMN_MS_MAX)
    afterAll(() => scenario.close())

    for (const row of scenario.rows) {
      const limit = limitOf(column, row)
      const outcome = limit?.outcome ?? (column.deletes?.test(row.name) === true ? 'lost' : column.outcome)
      test(`${row.name} has the outcome "${outcome}" after ${column.name}${limit === undefined ? '' : `, as ${limit.page} says`}`, async () => {
        const isCited = limit === undefined || wordsOf(limit.page).includes(limit.sentence)
        expect(isCited, `the manual says: ${limit?.sentence}`).toBe(true)
        expect(row.outcomes).toHaveProperty(outcome)
        expect(await scenario.read(row, appOf(row))).toEqual(row.outcomes[outcome])
      })
    }
  })
}
