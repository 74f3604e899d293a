// Checks the folders of each package: their one direction of imports, and their map in the README (docs/internals/architecture.md,
// "Packages").
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { importsOf, packageNames, packages } from './imports-of.ts'

/** The importing and the imported file, as paths within `src`. */
type FileImport = readonly [file: string, imported: string]

/** Cuts both paths after the first name in which they differ, so that they name two entries of one directory. Folders end in a slash. */
function siblingsOf([file, imported]: FileImport): { from: string; to: string } {
  const [one, other] = [file.split(/(?<=\/)/), imported.split(/(?<=\/)/)]
  const length = one.findIndex((name, at) => name !== other[at]) + 1
  return { from: one.slice(0, length).join(''), to: other.slice(0, length).join('') }
}

/** Returns each import that is part of a cycle, if it enters or leaves a folder or connects two files directly in `src`. */
function importsInCycles(imports: readonly FileImport[]): string[] {
  const graph = new Map<string, Set<string>>()
  for (const { from, to } of imports.map(siblingsOf)) graph.set(from, (graph.get(from) ?? new Set()).add(to))
  const reaches = (start: string, goal: string): boolean => {
    const reached = new Set([start])
    for (const entry of reached) for (const next of graph.get(entry) ?? []) reached.add(next)
    return reached.has(goal)
  }
  return imports
    .filter((fileImport) => {
      const { from, to } = siblingsOf(fileImport)
      return (from.endsWith('/') || to.endsWith('/') || !from.includes('/')) && reaches(to, from)
    })
    .map(([file, imported]) => `${file} imports ${imported}`)
}

/** The three parts of the harness only group its folders, so the check looks at the folders in them. */
const ungrouped = (name: string, file: string): string =>
  name !== 'harness' ? file : file.replace(/^(shared|simulator|real)\//, '$1:')

test.each(packageNames)('the folders of %s import each other in one direction', (name) => {
  const imports = importsOf(name, 'src')
    .filter(({ from }) => from.startsWith('.'))
    .map(({ file, from }): FileImport => {
      const posixFile = file.replaceAll(path.sep, '/')
      return [
        ungrouped(name, posixFile),
        ungrouped(name, path.posix.join(path.posix.dirname(posixFile), from)),
      ]
    })
  expect(importsInCycles(imports)).toEqual([])
})

test.each([
  ['two folders', 'a/1.ts>b/1.ts b/2.ts>a/2.ts', 2],
  ['three folders', 'a/1.ts>b/1.ts b/1.ts>c/1.ts c/1.ts>a/2.ts c/1.ts>d/1.ts', 3],
  ['two nested folders', 'a/b/1.ts>a/c/1.ts a/c/2.ts>a/b/2.ts', 2],
  ['a folder and a file beside it', 'a/1.ts>a/b/1.ts a/b/2.ts>a/1.ts', 2],
  ['two files directly in src', '1.ts>2.ts 2.ts>1.ts', 2],
])('the check finds a cycle of %s', (_, text, count) => {
  const imports = [...text.matchAll(/(\S+)>(\S+)/g)].map(([, file = '', to = '']): FileImport => [file, to])
  expect(importsInCycles(imports)).toHaveLength(count)
})

test('the simulator never imports real processes, and only the faults of the shared part import the other two', () => {
  const wrong = importsOf('harness', 'src').filter(({ file, from }) => {
    const posixFile = file.replaceAll(path.sep, '/')
    const [part] = path.posix.join(path.posix.dirname(posixFile), from).split('/')
    if (posixFile.startsWith('simulator/')) return part === 'real'
    return /^shared\/(?!nemesis\/)/.test(posixFile) && (part === 'real' || part === 'simulator')
  })
  expect(wrong).toEqual([])
})

/** Returns the folders below `directory`, each with a leading and a trailing slash. */
const foldersIn = (directory: string): string[] =>
  readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => ['/', ...foldersIn(path.join(directory, name))].map((rest) => `/${name}${rest}`))

/** A README may shorten the path of a folder from the front, as long as the rest fits only that folder. */
function mapErrors(readme: string, folders: readonly string[]): string[] {
  const namesIn = (text: string): string[] => text.match(/(?<=`(?:src\/)?)(?!src\/)[\w/-]+\/(?=`)/g) ?? []
  const matching = (name: string): string[] =>
    folders.includes(`/${name}`) ? [`/${name}`] : folders.filter((folder) => folder.endsWith(`/${name}`))
  const mapped = new Set(
    namesIn(readme)
      .map(matching)
      .filter((found) => found.length === 1)
      .flat(),
  )
  const inTables = namesIn(readme.match(/^\|[^|]*/gm)?.join('\n') ?? '')
  return [
    ...folders.filter((folder) => !mapped.has(folder)).map((folder) => `src${folder} is missing`),
    ...inTables.filter((name) => matching(name).length === 0).map((name) => `${name} does not exist`),
  ]
}

test.each(packageNames)('the README of %s maps all its folders', (name) => {
  const readme = readFileSync(path.join(packages, name, 'README.md'), 'utf8')
  expect(mapErrors(readme, foldersIn(path.join(packages, name, 'src')))).toEqual([])
})

test('the check finds a folder that a README omits, names ambiguously, or invents', () => {
  const folders = ['/a/', '/a/lab/', '/b/', '/b/lab/', '/c/']
  expect(mapErrors('`src/a/`, `b/`, `lab/`, `b/lab/`\n| `d/` | job |', folders)).toEqual([
    'src/a/lab/ is missing',
    'src/c/ is missing',
    'd/ does not exist',
  ])
})

test('the README of all packages links to each of them', () => {
  const links = readFileSync(path.join(packages, 'README.md'), 'utf8').match(/(?<=\]\()[\w-]+(?=\/README)/g)
  expect(links?.toSorted()).toEqual(packageNames.toSorted())
})
