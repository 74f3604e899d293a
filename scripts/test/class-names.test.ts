// Checks that a search for a class finds only that class (CONTRIBUTING.md, "Names and commits").
import { readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { packageNames, packages } from './imports-of.ts'

test('no two exported classes have the same name', () => {
  const files = packageNames.flatMap((name) =>
    readdirSync(path.join(packages, name, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => path.join(name, 'src', file)),
  )
  const homes = new Map<string, string[]>()
  for (const file of files) {
    const text = readFileSync(path.join(packages, file), 'utf8')
    for (const [, name = ''] of text.matchAll(/^export (?:abstract )?class (\w+)/gm))
      homes.set(name, [...(homes.get(name) ?? []), file])
  }
  expect(homes.size).toBeGreaterThan(100)
  expect([...homes].filter(([, found]) => found.length > 1)).toEqual([])
})
