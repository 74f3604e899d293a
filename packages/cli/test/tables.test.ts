// The generated tables of the documents say what the code says. `npm run fix` runs this file with `--update`, which writes them.
import { readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { makeTables } from '../../../scripts/tables/index.ts'
import { blocksOf, withTables } from '../../../scripts/tables/markdown.ts'
import { root } from '../../../scripts/tables/sources.ts'

const tables = await makeTables()
const pages = ['docs', 'packages']
  .flatMap(pagesIn)
  .map((file) => ({ file, text: readFileSync(path.join(root, file), 'utf8') }))
  .filter(({ text }) => blocksOf(text).length > 0)

function pagesIn(folder: string): string[] {
  return readdirSync(path.join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const name = `${folder}/${entry.name}`
    if (entry.isDirectory()) return ['node_modules', 'dist'].includes(entry.name) ? [] : pagesIn(name)
    return name.endsWith('.md') ? [name] : []
  })
}

test('each table stands on one page, and each marker names a table', () => {
  expect(pages.flatMap(({ text }) => blocksOf(text)).toSorted()).toEqual(Object.keys(tables).toSorted())
})

test.for(pages.map(({ file, text }) => [file, text] as const))(
  'the tables of %s are those of the code; `npm run fix` writes them',
  async ([file, text]) => {
    await expect(withTables(file, text, tables)).toMatchFileSnapshot(path.join(root, file))
  },
)
