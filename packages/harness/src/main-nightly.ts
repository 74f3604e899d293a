// `npm run test:nightly` runs fresh seeds, mutants, benchmarks and the named runs for a given time, and prints how to repeat each
// failure.
import { Command } from 'commander'
import { randomInt } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import {
  addFlags,
  amount,
  count,
  duration,
  location,
  optional,
  text,
  type Values,
} from './shared/command-line/flags.ts'
import { checkout } from './real/install/package.ts'
import {
  allJobs,
  foreignSuites,
  isSelected,
  logNameOf,
  plannedJobs,
  seedJobs,
  seedOfNight,
} from './shared/nightly/jobs.ts'
import { runJob } from './shared/nightly/run-job.ts'
import { commandOf, describeSeeds, type JobResult, summarize } from './shared/nightly/summary.ts'
import { enterCallerDirectory } from './shared/os/caller-directory.ts'
import { EXIT_USAGE, HarnessUsageError } from './shared/os/errors.ts'
import { printLine, runMain } from './shared/command-line/output.ts'
import { runs } from './real/named-runs/named-runs.ts'

/** Fresh seeds start at this value, because tests and contributors already run the smaller seeds all the time. */
const FRESH_SEED_MIN = 100_000
const FRESH_SEED_MAX = 1_000_000_000

const flags = {
  minutes: duration('m', amount('time limit; a job that is still running is stopped', 240)),
  seed: count(
    'the first seed (default: a fresh one)',
    seedOfNight(randomInt(FRESH_SEED_MIN, FRESH_SEED_MAX), Date.now()),
    0,
  ),
  only: optional(
    text(
      'comma-separated job names: seeds, seeds:WORKLOAD, properties, mutants, bench, bench:NAME, a named run, ...',
    ),
  ),
  out: location(
    'the directory for the output of each job, and for the files of failing seeds',
    path.join(checkout, 'nightly'),
  ),
}

function parseFlags(): Values<typeof flags> {
  const command = new Command('npm run test:nightly --')
  addFlags(command, flags)
  command.exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_USAGE))
  return command.parse().opts()
}

await runMain(async () => {
  enterCallerDirectory()
  const { minutes, seed, ...given } = parseFlags()
  const [out, only] = [path.resolve(given.out), given.only?.split(',')]
  const planned = plannedJobs(seed, runs)
  const jobs = [...seedJobs(seed, 0, out), ...planned]
  const names = [...new Set(jobs.map(({ name }) => name))]
  const unknown = only?.find((one) => !names.some((name) => isSelected(name, [one])))
  if (unknown !== undefined)
    throw new HarnessUsageError(`unknown job "${unknown}"; the jobs are ${names.toSorted().join(', ')}`)
  mkdirSync(out, { recursive: true })
  printLine(`--seed ${seed} --minutes ${minutes}`)

  const endMs = performance.now() + minutes * 60_000
  const results: JobResult[] = []
  for (const job of allJobs(planned, { seed, out, only })) {
    const startMs = performance.now()
    if (startMs >= endMs) break
    const logFile = path.join(out, logNameOf(job, results.length + 1))
    const outcome = await runJob(job, { directory: checkout, logFile, remainingMs: endMs - startMs })
    results.push({ job, outcome, logFile })
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(0)
    printLine(`${outcome.padEnd(11)} ${seconds.padStart(5)} s  ${commandOf(job)}`)
  }

  const wanted = jobs.filter(({ name }) => isSelected(name, only))
  for (const line of describeSeeds(results, wanted)) printLine(line)
  const { lines, isOk } = summarize(
    results,
    names.filter((name) => isSelected(name, only)),
    only === undefined ? foreignSuites : [],
  )
  for (const line of lines) printLine(line)
  return isOk ? 0 : 1
})
