// Checks that a search for a class or a type finds only that one (CONTRIBUTING.md, "Names and commits").
import { readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { packageNames, packages } from './imports-of.ts'

/** These describe other systems too, so they need words such as `Operation` in a meaning of their own. */
const tools = ['bench', 'harness', 'linearizability']

/** Returns each name that the pattern finds in more than one source file of these packages. */
function repeatedNames(names: readonly string[], pattern: RegExp): [string, string[]][] {
  const files = names.flatMap((name) =>
    readdirSync(path.join(packages, name, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => path.join(name, 'src', file)),
  )
  const homes = new Map<string, string[]>()
  for (const file of files) {
    const text = readFileSync(path.join(packages, file), 'utf8')
    for (const [, name = ''] of text.matchAll(pattern)) homes.set(name, [...(homes.get(name) ?? []), file])
  }
  expect(homes.size).toBeGreaterThan(100)
  return [...homes].filter(([, found]) => found.length > 1)
}

test('no two exported classes have the same name', () => {
  expect(repeatedNames(packageNames, /^export (?:abstract )?class (\w+)/gm)).toEqual([])
})

test('no two exported types of the product have the same name', () => {
  const product = packageNames.filter((name) => !tools.includes(name))
  expect(repeatedNames(product, /^export (?:(?:abstract )?class|interface|type) (\w+)/gm)).toEqual([])
})
