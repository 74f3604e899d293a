// Which packages `npm run test:affected` tests.
import path from 'node:path'
import { expect, test } from 'vitest'
import { packageNames } from './imports-of.ts'

const root = path.resolve(import.meta.dirname, '../..')
const { affectedPackages, readDependencies } = await import(path.join(root, 'scripts/affected-packages.mjs'))
const dependencies = readDependencies(root, packageNames)
const affectedBy = (...files: string[]): string[] => affectedPackages(files, dependencies)

test.each([
  {
    file: 'packages/lua/src/index.ts',
    with: ['lua', 'redis-commands', 'node', 'next'],
    without: ['raft', 'client'],
  },
  { file: 'packages/dashboard/package.json', with: ['dashboard', 'cli'], without: ['node'] },
  // Only the tests of `redis` use these two, by relative paths.
  { file: 'packages/node/src/deleted.ts', with: ['node', 'redis'], without: ['storage'] },
  { file: 'packages/client/test/support/a.ts', with: ['client', 'redis'], without: ['testing'] },
  { file: 'docs/guide/next.md', with: ['cli', 'next'], without: ['raft', 'node'] },
])('a change of $file affects $with, and not $without', (row) => {
  const affected = affectedBy(row.file)
  expect([...row.with, ...row.without].filter((name) => affected.includes(name))).toEqual(row.with)
})

test.each(['pnpm-lock.yaml', 'scripts/test-cleanup.ts'])('a change of %s affects all packages', (file) => {
  expect(affectedBy(file)).toEqual(packageNames)
})

test('a change of tests that nothing imports affects no other package', () => {
  expect(affectedBy()).toEqual([])
  expect(affectedBy('scripts/test/docs.test.ts', 'packages/lua/test/limits.test.ts')).toEqual(['lua'])
})
