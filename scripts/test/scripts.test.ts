// The scripts of the checkout: the tiers of the tests, and what Windows needs to build the package.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import {
  longSystemTests,
  longUnitTests,
  type Part,
  pathOf,
  quickSystemTests,
  selectTests,
  slowUnitTests,
  type Tier,
  virtualSystemTests,
} from '../test-tiers.ts'
import { packageNames } from './imports-of.ts'

const root = path.resolve(import.meta.dirname, '../..')

test('the test tiers list only existing files of the right kind', () => {
  const system = [...quickSystemTests, ...virtualSystemTests, ...longSystemTests]
  const files = [...slowUnitTests, ...longUnitTests, ...system]
  expect(files.filter((file) => !existsSync(path.join(root, pathOf(file))))).toEqual([])
  expect(files.filter((file) => file.includes('.system.'))).toEqual(system)
})

test.each([...packageNames, 'scripts'])(
  'each test file of %s is in exactly one tier, and each slow one in exactly one part',
  (name) => {
    const all = readdirSync(path.join(root, pathOf(name), 'test'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.test.ts'))
      .map((file) => `test/${file}`)
    const filesOf = (tier?: Tier, part?: Part) =>
      (['unit', 'system'] as const).flatMap((kind) => {
        const { include, exclude } = selectTests(name, kind, tier, part)
        const ofKind = all.filter((file) => file.includes('.system.') === (kind === 'system'))
        return (include[0]?.includes('*') ? ofKind : include).filter((file) => !exclude.includes(file))
      })
    expect([...filesOf('quick'), ...filesOf('slow'), ...filesOf('long')].toSorted()).toEqual(all.toSorted())
    expect([...filesOf('slow', 'background'), ...filesOf('slow', 'foreground')].toSorted()).toEqual(
      filesOf('slow').toSorted(),
    )
  },
)

test('CI runs the rolling upgrade under load, and a seed of every workload', () => {
  const files = ['compatibility/upgrade', 'simulator/command-line/workloads'].map(
    (name) => `harness/test/${name}.system.test.ts`,
  )
  expect(
    files.filter((file) => !existsSync(path.join(root, pathOf(file))) || longSystemTests.includes(file)),
  ).toEqual([])
})

test('the scripts that build, check and pack use no `exec`, which the shell of Windows lacks', () => {
  const { scripts } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))
  const portable = ['prepack', 'preprepare', 'setup', 'build', 'lint', 'verify', 'fix', 'test', 'coverage']
  expect(portable.filter((name) => scripts[name].includes('exec '))).toEqual([])
})
