// The test folders mirror the source folders (docs/contributing/testing.md, "Where a test belongs").
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, test } from 'vitest'
import { importsOf, packageNames, packages } from './imports-of.ts'

/** A package with more test files than this directly in `test/` has to sort them into folders. */
const TOP_LEVEL_TESTS_MAX = 20

/** Folders that mirror no source folder. The testing page says what each of them holds. */
const otherFolders: Readonly<Record<string, readonly string[]>> = {
  cli: ['docs'],
  harness: ['compatibility', 'end-to-end', 'features', 'model', 'redis-port'],
  testing: ['collections', 'options', 'transactions'],
}

describe.each(packageNames)('in packages/%s/test', (name) => {
  const files = readdirSync(path.join(packages, name, 'test'), { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll(path.sep, '/'))
    .filter((file) => file.endsWith('.test.ts'))

  test('each test file is in a folder that src also has, or in a listed folder', () => {
    const isListed = (file: string): boolean =>
      otherFolders[name]?.some((one) => file.startsWith(`${one}/`)) ?? false
    const mirrors = (file: string): boolean =>
      existsSync(path.join(packages, name, 'src', path.dirname(file)))
    expect(files.filter((file) => !mirrors(file) && !isListed(file))).toEqual([])
  })

  test(`at most ${TOP_LEVEL_TESTS_MAX} test files are outside the folders`, () => {
    expect(files.filter((file) => !file.includes('/')).slice(TOP_LEVEL_TESTS_MAX)).toEqual([])
  })
})

describe.each(['cli', 'client', 'harness', 'node', 'protocol', 'redis', 'server', 'state-machine'])(
  'in the large folder packages/%s/test',
  (name) => {
    const topLevel = readdirSync(path.join(packages, name, 'test')).filter((file) => file.endsWith('.ts'))

    test('no helper is at the top level, because shared helpers belong in support', () => {
      expect(topLevel.filter((file) => !file.endsWith('.test.ts'))).toEqual([])
    })

    test('no test at the top level imports sources only from the folders of src', () => {
      const imports = importsOf(name, 'test').filter(({ from }) => from.startsWith('../src/'))
      const isMisplaced = (testFile: string): boolean => {
        const own = imports.filter(({ file }) => file === testFile)
        return own.length > 0 && own.every(({ from }) => path.posix.dirname(from) !== '../src')
      }
      expect(topLevel.filter(isMisplaced)).toEqual([])
    })
  },
)
