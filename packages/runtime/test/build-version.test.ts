// The version stands in every manifest and in the source. What pages say of it is in packages/cli/test/docs/deploy.test.ts.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { buildVersion } from '../src/build-version.ts'

const root = path.resolve(import.meta.dirname, '../../..')
const read = (...names: string[]): string => readFileSync(path.join(root, ...names), 'utf8')

test('every package.json has the same version as buildVersion', () => {
  const manifests = readdirSync(path.join(root, 'packages'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `packages/${name}/package.json`)
  for (const file of ['package.json', ...manifests])
    expect((JSON.parse(read(file)) as { readonly version: string }).version, file).toBe(buildVersion)
})
