// Chooses, orders and runs the tests and simulator seeds that try to catch a mutant.
import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import path from 'node:path'
import { type Mutant, packageOf } from './mutant-file.ts'
import type { Finding, Layer } from './table.ts'
import type { WorkspaceCopy } from './workspace-copy.ts'

const VIOLATION_CHARS_MAX = 120

/** One Vitest invocation. It runs the tests in `files` (relative to `packages/`), filtered by `names` if given. */
export interface TestTrial {
  readonly files: readonly string[]
  readonly names?: readonly string[]
}
export type Trial = TestTrial | { readonly seed: number }

export interface Failure {
  /** The test or seed that failed, in the format of found-by.json. */
  readonly by: string
  /** The part of the trial that failed. */
  readonly rerun: Trial
}

/**
 * Yields the most promising trials first: the tests that caught the mutant last time, then the test files that it lists, then the other
 * unit tests of its package, and finally the simulator seeds.
 */
export function* trialsOf(
  packages: string,
  mutant: Mutant,
  last: readonly Finding[],
  { named, seeds }: { readonly named: boolean; readonly seeds: readonly number[] },
): Generator<Trial & { readonly layer: Layer }> {
  const own = named ? [] : unitTests(packages, packageOf(mutant.file))
  const others = own.filter((file) => !mutant.tests.includes(file))
  for (const { by } of last) {
    const file = [...mutant.tests, ...others].find((each) => by.startsWith(`${each}: `))
    if (file !== undefined)
      yield { layer: layerOf(packages, file), files: [file], names: [by.slice(file.length + 2)] }
  }
  for (const tests of [mutant.tests, others])
    for (const layer of ['scripted', 'property'] as const) {
      const files = tests.filter((file) => layerOf(packages, file) === layer)
      if (files.length > 0) yield { layer, files }
    }
  for (const seed of seeds) yield { layer: 'simulator', seed }
}

function unitTests(packages: string, name: string): string[] {
  return readdirSync(path.join(packages, name, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts') && !file.endsWith('.system.test.ts'))
    .map((file) => `${name}/test/${file}`)
    .toSorted()
}

/** Returns `property` for a test file that imports fast-check, directly or through a relative import. */
function layerOf(packages: string, test: string): Layer {
  const reached = new Set([path.join(packages, test)])
  for (const file of reached)
    for (const [, name = ''] of readFileSync(file, 'utf8').matchAll(/ from '([^']+)'/g)) {
      if (name === 'fast-check') return 'property'
      // Our modules import `.ts` files. Any other name is part of a program that the file holds as text.
      if (name.startsWith('.') && name.endsWith('.ts')) reached.add(path.resolve(path.dirname(file), name))
    }
  return 'scripted'
}

/**
 * Runs a trial until its first failure. Throws if a test file fails to load, because a load error does not prove that any test catches the
 * mutant.
 */
export function runTrial(copy: WorkspaceCopy, trial: Trial): Promise<Failure | 'passed' | 'timed out'> {
  return 'seed' in trial ? runSeed(copy, trial.seed) : runTests(copy, trial)
}

async function runSeed(copy: WorkspaceCopy, seed: number): ReturnType<typeof runTrial> {
  const { code, output, timedOut } = await copy.run(['packages/harness/src/main-sim.ts', `--seed=${seed}`])
  if (timedOut) return 'timed out'
  if (code === 0) return 'passed'
  const violation = /^ *VIOLATION (.*)/m.exec(output)?.[1] ?? output.trim().split('\n').at(-1) ?? ''
  return { by: `seed ${seed}: ${violation.slice(0, VIOLATION_CHARS_MAX)}`, rerun: { seed } }
}

interface FileReport {
  readonly name: string
  readonly status: string
  readonly message?: string
  readonly assertionResults: readonly { readonly status: string; readonly fullName: string }[]
}

/** Vitest reports the names of a suite and its test with a space between them, but matches them with " > ". */
export const patternOf = (name: string): string =>
  `${name
    .split(' ')
    .map((word) => RegExp.escape(word))
    .join(' (?:> )?')}$`

async function runTests(copy: WorkspaceCopy, { files, names }: TestTrial): ReturnType<typeof runTrial> {
  const report = path.join(copy.directory, 'test-report.json')
  rmSync(report, { force: true })
  const pattern = names?.map(patternOf).join('|')
  const args = [
    'node_modules/vitest/vitest.mjs',
    'run',
    '--config=vitest.workspace.ts',
    '--bail=1',
    '--reporter=json',
    `--outputFile=${report}`,
    ...new Set(
      files.map((file) => `--project=${packageOf(file)}:${file.includes('.system.') ? 'system' : 'unit'}`),
    ),
    ...(pattern === undefined ? [] : [`--testNamePattern=${pattern}`]),
    ...files.map((file) => `packages/${file}`),
  ]
  // Disable shrinking, which takes far longer than finding a counterexample, and whose result is not needed.
  const { code, output, timedOut } = await copy.run(args, { PROPERTY_SHRINK: 'no' })
  if (timedOut) return 'timed out'
  if (!existsSync(report)) throw new Error(`Vitest gave no report:\n${output}`)
  const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as { testResults: FileReport[] }
  if (testResults.length === 0) throw new Error('Vitest found no test to run')
  for (const { name, status, message, assertionResults } of testResults) {
    const file = path.relative(path.join(copy.directory, 'packages'), name)
    if (status === 'failed' && assertionResults.length === 0)
      throw new Error(`${file} does not load: ${message}`)
    const failed = assertionResults.find((test) => test.status === 'failed')
    if (failed !== undefined)
      return { by: `${file}: ${failed.fullName.trim()}`, rerun: { files: [file], ...(names && { names }) } }
  }
  return code === 0 ? 'passed' : { by: `${files[0]}: an error outside of any test`, rerun: { files } }
}

/** Merges trials into as few as possible that cover the same tests and seeds, because Vitest takes seconds to start. */
export function joinTrials(trials: readonly Trial[]): Trial[] {
  const seeds = new Set(trials.flatMap((trial) => ('seed' in trial ? [trial.seed] : [])))
  const tests = trials.filter((trial) => 'files' in trial)
  const whole = { files: filesOf(tests.filter(({ names }) => names === undefined)) }
  const byName = {
    files: filesOf(tests.filter(({ names }) => names !== undefined)),
    names: tests.flatMap(({ names = [] }) => names),
  }
  return [...[whole, byName].filter(({ files }) => files.length > 0), ...[...seeds].map((seed) => ({ seed }))]
}

const filesOf = (trials: readonly TestTrial[]): string[] => [...new Set(trials.flatMap(({ files }) => files))]
