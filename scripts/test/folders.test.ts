// Checks the one direction of imports between the folders of each package (docs/internals/architecture.md, "Packages").
import path from 'node:path'
import { expect, test } from 'vitest'
import { importsOf, packageNames } from './imports-of.ts'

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
