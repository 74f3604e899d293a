import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const { removeStalePackages } = (await import(new URL('../stale-packages.mjs', import.meta.url).href)) as {
  removeStalePackages: (packages: string) => void
}

test('set-up removes the folder of a package only if it holds nothing but build outputs', () => {
  const packages = mkdtempSync(path.join(tmpdir(), 'quorate-packages-'))
  onTestFinished(() => rmSync(packages, { recursive: true }))
  const files = [
    'renamed/dist/index.js',
    'renamed/.DS_Store',
    'kept/package.json',
    'kept/dist/index.js',
    'begun/dist/index.js',
    'begun/src/index.ts',
    'README.md',
  ]
  for (const file of files) {
    mkdirSync(path.dirname(path.join(packages, file)), { recursive: true })
    writeFileSync(path.join(packages, file), '')
  }
  mkdirSync(path.join(packages, 'empty'))
  removeStalePackages(packages)
  expect(readdirSync(packages).toSorted()).toEqual(['README.md', 'begun', 'kept'])
})
