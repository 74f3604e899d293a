// Checks that every property follows PROPERTY_SEED (docs/contributing/testing.md, "The tiers").
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'

const root = path.resolve(import.meta.dirname, '../..')

const RUNNER = /\bfc\.(?:assert|check|sample|statistics|configureGlobal)\(/g
/** Matches the last argument of a call if it is an object without nested braces, as the parameters of fast-check are. */
const PARAMETERS = /[(,]\s*\{([^{}]*)\},?\s*\)$/
const SEED = /(?:^|,)\s*seed\b\s*(?::\s*([^,]*))?/

/** Returns the text of the call whose opening parenthesis is at `open`. Parentheses in strings and comments do not count. */
function callAt(text: string, open: number): string {
  const rest = text.slice(open)
  let depth = 0
  for (const { 0: token, index } of rest.matchAll(
    /\/\/.*|'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|\\.|[()]/g,
  )) {
    depth += Number(token === '(') - Number(token === ')')
    if (depth === 0) return rest.slice(0, index + 1)
  }
  throw new Error(`a call has no end: ${rest.slice(0, 80)}`)
}

/** Returns the lines of the properties that ignore PROPERTY_SEED. Only unit tests get their seed from scripts/property-seed.ts. */
function linesIgnoringSeed(text: string, isUnitTest: boolean): number[] {
  return [...text.matchAll(RUNNER)]
    .filter(({ 0: start, index }) => {
      const given = SEED.exec(PARAMETERS.exec(callAt(text, index + start.length - 1))?.[1] ?? '')
      if (given === null) return !isUnitTest
      const seed = given[1]?.trim() ?? 'seed'
      return !seed.startsWith('propertySeed(') && !text.includes(`const ${seed} = propertySeed(`)
    })
    .map(({ index }) => text.slice(0, index).split('\n').length)
}

test('every property of the repository follows PROPERTY_SEED', () => {
  const files = execFileSync('git', ['grep', '-l', '--untracked', 'fast-check', '--', 'packages/*.ts'], {
    cwd: root,
    encoding: 'utf8',
  })
    .trim()
    .split('\n')
  const places = files.flatMap((file) =>
    linesIgnoringSeed(readFileSync(path.join(root, file), 'utf8'), !file.endsWith('.system.test.ts')).map(
      (line) => `${file}:${line}`,
    ),
  )
  expect(files.length).toBeGreaterThan(10)
  expect(places).toEqual([])
})

test.each([
  'fc.assert(property, { seed: 1 })',
  "fc.assert(fc.property(text, (one) => one !== ')'), {\n  numRuns: 5,\n  seed: 1,\n})",
  'const seed = 1; fc.sample(text, { seed, numRuns: 5 })',
])('the check finds the fixed seed in %j', (text) => {
  expect(linesIgnoringSeed(text, true)).toEqual([1])
})

test.each([
  'fc.assert(fc.property(fc.nat(), (seed) => run({ seed })), { numRuns: 5 })',
  'fc.assert(property, { seed: propertySeed(1) })',
  'const SEED = propertySeed(1); fc.assert(property, { seed: SEED })',
])('the check accepts %j in a unit test', (text) => {
  expect(linesIgnoringSeed(text, true)).toEqual([])
})

test('the check finds a property without a seed in a system test', () => {
  expect(linesIgnoringSeed('fc.assert(property)', false)).toEqual([1])
})
