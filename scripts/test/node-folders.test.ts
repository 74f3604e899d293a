// Checks the imports between the folders of `node` against the table in docs/internals/node.md.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { importsOf, packages } from './imports-of.ts'

const page = readFileSync(path.join(packages, '../docs/internals/node.md'), 'utf8')
const rows = [...page.matchAll(/^\| `([\w/-]+)\/` \|.*\|.*\|([\w, -]*)\|$/gm)].map(
  ([, folder = '', list = '']) => ({
    folder,
    name: path.posix.basename(folder),
    allowed: list.match(/[\w-]+/g) ?? [],
  }),
)
const names = rows.map(({ name }) => name)
const innermostFirst = rows.toSorted((a, b) => b.folder.length - a.folder.length)

/** Every folder may import these. */
const base = ['base', 'event.ts', 'measures.ts', 'node.ts', 'status.ts']
/** These assemble the node, so they may import every folder. */
const roots = ['client-service.ts', 'create-node.ts', 'index.ts']

const ownerOf = (file: string) =>
  innermostFirst.find(({ folder }) => file.startsWith(`${folder}/`))?.name ?? file.replace(/\/.*/, '')

const imports = importsOf('node', 'src')
  .filter(({ from }) => from.startsWith('.'))
  .map(({ file, from }) => [file, path.posix.join(path.posix.dirname(file), from)] as const)

test('every source file of the node belongs to a row of the folder table, and every row has files', () => {
  expect([...new Set(imports.flat().map(ownerOf))].toSorted()).toEqual(
    [...names, ...base, ...roots].toSorted(),
  )
})

test('a row of the folder table may import only lower rows, so there is no cycle', () => {
  for (const [at, { allowed }] of rows.entries())
    expect(allowed.filter((name) => names.indexOf(name) <= at)).toEqual([])
})

test.each([...names, ...base])('%s imports only the folders that the folder table allows', (name) => {
  const allowed = new Set([name, ...base, ...(rows.find((row) => row.name === name)?.allowed ?? [])])
  expect(imports.filter(([file, to]) => ownerOf(file) === name && !allowed.has(ownerOf(to)))).toEqual([])
})
