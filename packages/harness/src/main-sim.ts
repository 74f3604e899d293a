// `node packages/harness/src/main-sim.ts` runs seeds of the simulated cluster. It exits with 1 on any violation, and with 2 on a usage
// error.
import { messageOf } from '@quorate/runtime'
import { mkdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { writeHistories } from './shared/check/write-histories.ts'
import { bandsOf } from './simulator/command-line/seed-report.ts'
import { enterCallerDirectory } from './shared/os/caller-directory.ts'
import { EXIT_USAGE } from './shared/os/errors.ts'
import { printLine, progress } from './shared/command-line/output.ts'
import { formatSchedule, parseSchedule } from './shared/nemesis/schedule.ts'
import {
  parseSimArguments,
  replayCommand,
  type SimArguments,
  usage,
} from './simulator/command-line/arguments.ts'
import { findWorkloads, runSeedJob, type SeedJob } from './simulator/command-line/seed-job.ts'
import { shrinkSeed } from './simulator/command-line/shrink.ts'
import { describeResult, describeTotals, eventHeader, formatEvent } from './simulator/command-line/output.ts'
import {
  alternateEnvironment,
  defaultEnvironment,
  runSeeds,
  serveParent,
  WORKER_FLAG,
} from './simulator/command-line/worker-pool.ts'
import type { SeedResult } from './simulator/seed/run-seed.ts'

/** The maximum number of failing seeds per run that are shrunk to a minimal fault schedule. */
const SHRUNK_SEEDS_MAX = 2

const program = import.meta.filename

function print(...lines: string[]): void {
  for (const line of lines) printLine(line)
}

const isOk = ({ violations }: SeedResult): boolean => violations.length === 0

/** Runs the seeds in worker processes and prints the totals. Returns whether all seeds passed. */
async function runMany(
  { twice, jobs, common, out }: SimArguments,
  orders: readonly SeedJob[],
): Promise<boolean> {
  const startedMs = performance.now()
  const results = new Map<number, SeedResult>()
  const otherHashes = new Map<number, string>()
  /** The error output of each failing seed. */
  const failures = new Map<number, string[]>()
  const fail = (seed: number, ...lines: string[]): void =>
    void failures.set(seed, [...(failures.get(seed) ?? []), ...lines])
  // With `twice`, every seed runs two times. The two passes run concurrently on half of the workers each, so that every worker keeps its
  // JIT-compiled code.
  const lanes = twice ? Math.ceil(jobs / 2) : jobs
  const first = runSeeds(program, orders, lanes, defaultEnvironment, (report) => {
    const { seed } = report
    if ('error' in report) fail(seed, `seed ${seed}: ${report.error}`)
    else {
      results.set(seed, report.result)
      if (!isOk(report.result)) fail(seed, ...describeResult(report.result))
    }
    progress(`seed ${seed} ${failures.has(seed) ? 'FAILS' : 'ok'}`)
  })
  if (jobs === 1) await first
  await runSeeds(program, twice ? orders : [], Math.max(1, jobs - lanes), alternateEnvironment, (report) => {
    if ('error' in report) fail(report.seed, `seed ${report.seed}: ${report.error}`)
    else otherHashes.set(report.seed, report.result.traceHash)
  })
  await first
  for (const [seed, otherHash] of otherHashes) {
    const hash = results.get(seed)?.traceHash ?? 'no trace'
    if (hash !== otherHash) fail(seed, `seed ${seed}: not deterministic: ${hash} and ${otherHash}`)
  }

  for (const lines of failures.values()) print(...lines)
  print(...describeTotals([...results.values()], (performance.now() - startedMs) / 1000))
  print(failures.size === 0 ? 'verdict: ok' : `verdict: ${failures.size} seeds fail`)
  for (const seed of failures.keys()) print(`  ${replayCommand({ ...common, seed })}`)
  const violating = [...results.values()].filter((result) => !isOk(result))
  for (const result of violating.slice(0, SHRUNK_SEEDS_MAX))
    await shrink(result, { ...common, seed: result.seed }, out)
  if (twice && failures.size === 0) print(`${orders.length} seeds twice: equal traces`)
  return failures.size === 0
}

/** Runs one seed, and returns whether it passed. */
async function runOne({ mode, out }: SimArguments, order: SeedJob): Promise<boolean> {
  if (mode === 'events') {
    print(eventHeader)
    const result = await runSeedJob(order, { sink: (line) => print(formatEvent(line)) })
    print(...describeResult(result))
    if (!isOk(result)) saveHistory(result, out)
    return isOk(result)
  }
  const result = await runInChildProcess(order)
  if (result === null) return false
  if (mode === 'print-schedule') {
    process.stdout.write(formatSchedule(result.schedule))
    if (!isOk(result)) progress(describeResult(result).join('\n'))
  } else if (isOk(result)) print(`seed ${order.seed} does not fail: nothing to shrink`)
  else {
    print(...describeResult(result))
    await shrink(result, order, out)
  }
  return isOk(result)
}

/** Runs a seed job in a child process. Returns null if the child produced no result. */
async function runInChildProcess(order: SeedJob): Promise<SeedResult | null> {
  let result: SeedResult | null = null
  await runSeeds(program, [order], 1, defaultEnvironment, (report) => {
    if ('result' in report) result = report.result
    else progress(`seed ${report.seed}: ${report.error}`)
  })
  return result
}

function saveHistory(result: SeedResult, out: string): void {
  mkdirSync(out, { recursive: true })
  print(...writeHistories(path.join(out, `seed-${result.seed}`), result.history, bandsOf(result)))
}

function shrink(result: SeedResult, job: SeedJob, out: string): Promise<void> {
  saveHistory(result, out)
  return shrinkSeed(result, { job, out, print, run: runInChildProcess, watch: runSeedJob })
}

async function main(): Promise<number> {
  if (process.argv.includes('--help')) {
    printLine(usage)
    return 0
  }
  enterCallerDirectory()
  let options: SimArguments
  let schedule: string | undefined
  try {
    options = parseSimArguments(process.argv.slice(2))
    await findWorkloads(options.common.workload)
    if (options.scheduleFile !== undefined) {
      schedule = readFileSync(options.scheduleFile, 'utf8')
      parseSchedule(schedule)
    }
  } catch (error) {
    progress(`${messageOf(error)}\n${usage}`)
    return EXIT_USAGE
  }
  const orders = options.seeds.map((seed) => ({ ...options.common, seed, schedule }))
  const [order] = orders
  const ok =
    options.mode === 'summary' || order === undefined
      ? await runMany(options, orders)
      : await runOne(options, order)
  return ok ? 0 : 1
}

if (process.argv[2] === WORKER_FLAG) serveParent()
else process.exitCode = await main()
