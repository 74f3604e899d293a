// The scripts of the checkout: the tiers of the tests, and what Windows needs to build the package.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import {
  exclusiveSystemTests,
  type Part,
  pathOf,
  quickSystemTests,
  selectTests,
  slowUnitTests,
  virtualSystemTests,
} from '../test-tiers.ts'

const root = path.resolve(import.meta.dirname, '../..')

test('the test tiers list only existing files of the right kind', () => {
  const system = [...quickSystemTests, ...virtualSystemTests, ...exclusiveSystemTests]
  const files = [...slowUnitTests, ...system]
  expect(files.filter((file) => !existsSync(path.join(root, pathOf(file))))).toEqual([])
  expect(files.filter((file) => file.includes('.system.'))).toEqual(system)
})

test.each([
  ['node', 'unit', 'quick', 'slow', 'test/control/slot-moves/reconciliation.test.ts'],
  ['cli', 'system', 'slow', 'quick', 'test/dev/kill-leader.system.test.ts'],
] as const)(
  'a test file of %s:%s that the %s tier excludes is in the %s tier',
  (name, kind, usual, other, file) => {
    const { include, exclude } = selectTests(name, kind, usual)
    expect(include).toEqual(selectTests(name, kind, undefined).include)
    expect(exclude).toContain(file)
    expect(selectTests(name, kind, other)).toEqual({ include: exclude, exclude: [] })
  },
)

test.each(['bench', 'harness', 'node'])(
  'each slow test file of %s is in exactly one part of the slow tier',
  (name) => {
    const all = readdirSync(path.join(root, 'packages', name, 'test'), {
      recursive: true,
      encoding: 'utf8',
    }).map((file) => `test/${file}`)
    for (const kind of ['unit', 'system'] as const) {
      const filesOf = (part?: Part) => {
        const { include, exclude } = selectTests(name, kind, 'slow', part)
        const files = include[0]?.includes('*') ? all.filter((file) => file.includes(`.${kind}.`)) : include
        return files.filter((file) => !exclude.includes(file))
      }
      expect((['background', 'foreground', 'exclusive'] as const).flatMap(filesOf).toSorted()).toEqual(
        filesOf().toSorted(),
      )
    }
  },
)

test('the scripts that build, check and pack use no `exec`, which the shell of Windows lacks', () => {
  const { scripts } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))
  const portable = ['prepack', 'preprepare', 'setup', 'build', 'lint', 'verify', 'fix', 'test', 'coverage']
  expect(portable.filter((name) => scripts[name].includes('exec '))).toEqual([])
})
