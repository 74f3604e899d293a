// Every kind of data that the product writes meets everything that can happen to data (features/README.md).
import { QuorateKeyv } from '@quorate/keyv'
import { Keyv } from 'keyv'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { mainColumns, moreColumns } from './columns/index.ts'
import { limitOf, limits } from './limits.ts'
import { recipeTitles } from './manual.ts'
import { rows } from './rows/index.ts'
import { Scenario } from './scenario.ts'
import { rowsOf, testColumns } from './table.ts'

testColumns(mainColumns)

// The release itself could not read these entries back, so its programs cannot check them.
test.each([
  ['restore', 'quorate.bak'],
  ['import', 'entries.jsonl'],
])(
  'after %s of a file from release 66dfe779, Keyv finds its entries but no cleared entry',
  async (command, file) => {
    const scenario = new Scenario([])
    onTestFinished(() => scenario.close())
    const app = await scenario.start()
    await app.quorate(command, path.join(import.meta.dirname, '../released/66dfe779/files', file))
    const keyv = new Keyv({ store: new QuorateKeyv(app.cache), namespace: 'kept', throwOnErrors: true })
    expect(await keyv.getMany(['ada', 'grace'])).toEqual([{ name: 'Ada' }, undefined])
  },
)

test('every recipe of the manual has a row in the feature table', () => {
  const names = rows.map(({ name }) => name).filter((name) => name.startsWith('recipe '))
  expect(names).toEqual(recipeTitles().map((title) => `recipe "${title}"`))
})

test("no row's prefix covers another row, because that would hide a key that a filter misses", () => {
  const covering = rows.filter((row) =>
    rows.some((other) => other !== row && other.prefix.startsWith(row.prefix)),
  )
  expect(covering.map(({ name }) => name)).toEqual([])
})

test('every documented limit applies to at least one cell of the feature table', () => {
  const columns = [...mainColumns, ...moreColumns]
  const used = new Set(columns.flatMap((column) => rowsOf(column).map((row) => limitOf(column, row))))
  expect(limits.filter((limit) => !used.has(limit))).toEqual([])
})
