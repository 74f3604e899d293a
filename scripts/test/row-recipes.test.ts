// A recipe that bypasses or rebuilds a model can leak or overwrite the user's data (docs/guide/rows.md). `npm run rows` proves that on real
// servers; this test keeps such recipes out of the manual between those runs.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { packages } from './imports-of.ts'

const read = (file: string): string => readFileSync(path.join(packages, '..', file), 'utf8')
const sections = read('docs/guide/rows.md').split(/^## /m)

const exampleOf = (title: string): string =>
  /^```mjs\n(.*?)^```$/ms.exec(sections.find((text) => text.startsWith(`${title}\n`)) ?? '')?.[1] ?? ''

test.each(['Mongoose', 'Sequelize'])(
  'the example for %s caches what the route sends, and bypasses no model',
  (title) => {
    const example = exampleOf(title)
    expect(example).toContain("codec: 'stringify'")
    expect(example).not.toMatch(/\.lean\(|plain: true|\b[A-Z]\w+\.update/)
  },
)

test('the example for DataLoader turns off the cache of DataLoader', () => {
  expect(exampleOf('DataLoader')).toContain('cache: false')
})

test('no page calls the functions with which Mongoose and Sequelize rebuild a model', () => {
  const pages = readdirSync(path.join(packages, '../docs'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.md'))
    .map((file) => `docs/${file}`)
  expect(['README.md', ...pages].filter((page) => /\.hydrate\(|isNewRecord/.test(read(page)))).toEqual([])
})
