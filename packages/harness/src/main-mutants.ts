// `npm run mutants` injects deliberate bugs into a copy of the workspace, one at a time, and records which test catches each. It exits with
// 1 if a mutant survives or its patch does not apply, and with 2 on a usage error.
import { messageOf } from '@quorate/runtime'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { checkout as workspace } from './real/install/package.ts'
import { whyNotApplicable, type Mutant, readMutants } from './shared/mutation/mutant-file.ts'
import { isInPart, parsePart } from './shared/mutation/part.ts'
import { type Finding, layers, readTable, staleRows, writeTable } from './shared/mutation/table.ts'
import { type Failure, joinTrials, runTrial, trialsOf } from './shared/mutation/trials.ts'
import { WorkspaceCopy } from './shared/mutation/workspace-copy.ts'
import { EXIT_USAGE } from './shared/os/errors.ts'
import { printLine, progress } from './shared/command-line/output.ts'
import { parseSeeds } from './simulator/command-line/arguments.ts'

const usage = `usage: npm run mutants -- [flags]
  --layers ${layers.join(',')}   test layers to run, in this order (default: all)
  --only TEXT      only mutants with this in their name or file; may be repeated
  --part K/N       only the Kth of N parts of the mutants, as in a nightly run
  --first          stop at the first layer that finds a mutant (default)
  --all            run every layer
  --seeds A..B     seeds of the simulator (default 1..12)
  --jobs J         mutants to test in parallel, each in its own workspace copy (default 1)
  --write          record the results in packages/harness/mutants/found-by.json; those of other mutants are kept
  --check          run nothing; fail unless every patch applies and every mutant is recorded as found
  --named          only test files that a mutant names, and no simulator: a quick check while writing a mutant
  --short          only the few that npm run test:long runs`

const packages = path.join(workspace, 'packages')
const tableFile = path.join(packages, 'harness/mutants/found-by.json')
const mutants = readMutants(path.join(packages, 'harness/mutants'))
const lastTable = readTable(readFileSync(tableFile, 'utf8'))

/** Parses the flags, and throws if they are invalid. */
function parseFlags() {
  const flag = { type: 'boolean', default: false } as const
  const { values } = parseArgs({
    options: {
      layers: { type: 'string', default: layers.join(',') },
      only: { type: 'string', multiple: true, default: [''] },
      part: { type: 'string', default: '1/1' },
      jobs: { type: 'string', default: '1' },
      seeds: { type: 'string', default: '1..12' },
      first: flag,
      all: flag,
      write: flag,
      check: flag,
      short: flag,
      named: flag,
    },
  })
  if (values.first && values.all) throw new Error('--first cannot be used with --all')
  const chosen = values.layers.split(',')
  if (!chosen.every((name) => layers.some((layer) => layer === name)))
    throw new Error(`--layers ${values.layers}: valid layers are ${layers.join(', ')}`)
  const jobs = Number(values.jobs)
  if (!Number.isSafeInteger(jobs) || jobs < 1)
    throw new Error(`--jobs ${values.jobs}: must be a positive integer`)
  const seeds = parseSeeds(values.seeds)
  // The short run skips the simulator, because the tiers run the simulator in separate tests.
  return {
    ...values,
    layers: chosen,
    jobs,
    part: parsePart(values.part),
    seeds: values.short || values.named ? [] : seeds,
  }
}

type Flags = ReturnType<typeof parseFlags>
type Found = Finding & Failure

/** Runs the test layers against the mutated copy. Returns at most one finding per layer, and none if the mutant survives. */
async function testMutant(copy: WorkspaceCopy, mutant: Mutant, flags: Flags): Promise<Found[]> {
  const found: Found[] = []
  for (const { layer, ...trial } of trialsOf(packages, mutant, lastTable.get(mutant.name) ?? [], flags)) {
    if (!flags.layers.includes(layer) || found.some((finding) => finding.layer === layer)) continue
    const end = await runTrial(copy, trial)
    if (typeof end === 'object') found.push({ layer, ...end })
    if (found.length > 0 && !flags.all) break
  }
  return found
}

/**
 * Takes the tests that caught mutants and reruns them without any mutant, because a test that always fails proves nothing. Returns the
 * problems.
 */
async function recheck(found: readonly Found[]): Promise<string[]> {
  const copy = new WorkspaceCopy(workspace)
  const problems: string[] = []
  for (const trial of joinTrials(found.map(({ rerun }) => rerun))) {
    const end = await runTrial(copy, trial)
    if (end !== 'passed') problems.push(`FAILS WITHOUT ANY MUTANT: ${end === 'timed out' ? end : end.by}`)
  }
  return problems
}

/** Returns the index of the cheapest layer among the findings, or Infinity if there are none. */
function cheapest(findings: readonly Finding[] = []): number {
  return Math.min(...findings.map(({ layer }) => layers.indexOf(layer)))
}

/** Tests the chosen mutants, prints the test that caught each, and returns the problems. */
async function testMutants(chosen: readonly Mutant[], flags: Flags): Promise<string[]> {
  const results = new Map<string, Found[]>()
  const problems: string[] = []
  const waiting = [...chosen]
  const job = async (copy: WorkspaceCopy): Promise<void> => {
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      try {
        await copy.apply(mutant)
        const found = await testMutant(copy, mutant, flags)
        results.set(mutant.name, found)
        for (const { layer, by } of found) printLine(`${layer.padEnd(10)} ${mutant.name}  <-  ${by}`)
        if (found.length === 0) problems.push(`SURVIVES: ${mutant.name} (${mutant.breaks})`)
      } catch (error) {
        problems.push(`INVALID MUTANT: ${mutant.name}: ${messageOf(error)}`)
      }
      copy.restore(mutant)
    }
  }
  await Promise.all(chosen.slice(0, flags.jobs).map(() => job(new WorkspaceCopy(workspace))))

  const baselineFailures = await recheck([...results.values()].flat())
  if (flags.write && baselineFailures.length === 0)
    writeFileSync(tableFile, writeTable(mutants, new Map([...lastTable, ...results])))
  const killed = [...results].filter(([, found]) => found.length > 0)
  const foundLater = killed.filter(([name, found]) => cheapest(found) > cheapest(lastTable.get(name)))
  for (const [name, found] of foundLater)
    printLine(
      `FOUND LATER: ${name}: by ${layers[cheapest(found)]}, previously by ${layers[cheapest(lastTable.get(name))]}`,
    )
  printLine(
    `${chosen.length} mutants, ${killed.length} found, ${foundLater.length} by a slower layer than recorded`,
  )
  return [...problems, ...baselineFailures]
}

/** Runs the mode that the flags select, and returns the problems. */
async function run(flags: Flags): Promise<string[]> {
  const patchErrors = mutants.flatMap((mutant) => whyNotApplicable(packages, mutant) ?? [])
  if (flags.check) return [...patchErrors, ...staleRows(lastTable, mutants)]
  if (patchErrors.length > 0) return patchErrors
  const chosen = mutants.filter(
    ({ name, file, short }) =>
      (short || !flags.short) &&
      isInPart(name, flags.part) &&
      flags.only.some((text) => `${name} ${file}`.includes(text)),
  )
  return chosen.length === 0 ? ['no mutant matches the filters'] : testMutants(chosen, flags)
}

async function main(): Promise<number> {
  if (process.argv.includes('--help')) {
    printLine(usage)
    return 0
  }
  let flags: Flags
  try {
    flags = parseFlags()
  } catch (error) {
    progress(`${messageOf(error)}\n${usage}`)
    return EXIT_USAGE
  }
  const problems = await run(flags)
  for (const problem of problems) printLine(problem)
  return problems.length === 0 ? 0 : 1
}

// Exit explicitly on a signal, so that the exit handlers remove the workspace copies.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))
process.exitCode = await main()
