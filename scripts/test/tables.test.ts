// The generated tables of the documents say what the code says. `npm run fix` runs this file with `--update`, which writes them.
import { readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { makeTables } from '../tables/index.ts'
import { blocksOf, withTables } from '../tables/markdown.ts'
import { root } from '../tables/sources.ts'

const tables = await makeTables()
const pages = ['docs', 'packages']
  .flatMap(pagesIn)
  .map((file) => ({ file, text: readFileSync(path.join(root, file), 'utf8') }))
  .filter(({ text }) => /^<!-- generated: /m.test(text))

function pagesIn(folder: string): string[] {
  return readdirSync(path.join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const name = `${folder}/${entry.name}`
    if (entry.isDirectory()) return ['node_modules', 'dist'].includes(entry.name) ? [] : pagesIn(name)
    return name.endsWith('.md') ? [name] : []
  })
}

test('each generated table appears on exactly one page, and each marker names a table', () => {
  expect(pages.flatMap(({ text }) => blocksOf(text)).toSorted()).toEqual(Object.keys(tables).toSorted())
})

test('a generated block without an end marker is refused, so that `npm run fix` cannot overwrite the text after it', () => {
  const page = '<!-- generated: one -->\n\nProse.\n\n<!-- generated: two -->\n<!-- end -->\n'
  expect(() => withTables('page.md', page, { one: '1', two: '2' })).toThrow(
    'page.md has no line <!-- end -->',
  )
})

test.for(pages.map(({ file, text }) => [file, text] as const))(
  'the generated tables of %s match the code (`npm run fix` rewrites them)',
  async ([file, text]) => {
    await expect(withTables(file, text, tables)).toMatchFileSnapshot(path.join(root, file))
  },
)
