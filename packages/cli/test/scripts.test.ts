// The scripts of the checkout: the tiers of the tests, and what Windows needs to build the package.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { quickSystemTests, selectTests, slowUnitTests } from '../../../scripts/test-tiers.ts'

const root = path.resolve(import.meta.dirname, '../../..')

test('the lists of the tiers name existing files of their kind', () => {
  const files = [...slowUnitTests, ...quickSystemTests]
  expect(files.filter((file) => !existsSync(path.join(root, 'packages', file)))).toEqual([])
  expect(files.filter((file) => file.includes('.system.'))).toEqual(quickSystemTests)
})

test.each([
  ['node', 'unit', 'quick', 'slow', 'test/census.test.ts'],
  ['cli', 'system', 'slow', 'quick', 'test/kill-leader.system.test.ts'],
])('a file of %s:%s that the tier %s excludes is in the tier %s', (name, kind, usual, other, file) => {
  const { include, exclude } = selectTests(name, kind, usual)
  expect(include).toEqual(selectTests(name, kind, undefined).include)
  expect(exclude).toContain(file)
  expect(selectTests(name, kind, other)).toEqual({ include: exclude, exclude: [] })
})

test('the scripts that build, check and pack use no `exec`, which the shell of Windows lacks', () => {
  const { scripts } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))
  const portable = ['prepack', 'preprepare', 'setup', 'build', 'lint', 'verify', 'fix', 'test', 'coverage']
  expect(portable.filter((name) => scripts[name].includes('exec '))).toEqual([])
})
