// `node packages/harness/dist/main-sim.js`: runs seeds of the simulated cluster. Exit code 1 on any violation, 2 on misuse.
import { mkdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { writeHistories } from './check/write-histories.ts'
import { bandsOf } from './page/seed-page.ts'
import { formatSchedule, parseSchedule } from './schedule/schedule.ts'
import { parseSimArguments, type SimArguments, usage } from './sim-command/arguments.ts'
import { describeResult, printReadableRun } from './sim-command/readable-run.ts'
import { asOrder, findWorkloads, runOrder, type SeedOrder } from './sim-command/run-order.ts'
import { replayCommand, shrinkSeed } from './sim-command/shrink-seed.ts'
import { Summary } from './sim-command/summary.ts'
import { otherSurroundings, plainSurroundings, runSeeds } from './sim-command/worker-pool.ts'
import type { SeedResult } from './simulation/run-seed.ts'

/** How many failing seeds of a run are shrunk. */
const SHRUNK_SEEDS_MAX = 2

const program = fileURLToPath(import.meta.url)

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

function serveParent(): void {
  // A worker ends with its parent, as nobody else wants its results.
  process.on('disconnect', () => process.exit(1))
  process.on('message', (message: unknown) => {
    void runOrder(asOrder(message)).then((result) => process.send?.(result))
  })
}

async function runMany(
  { twice, jobs, shards, cache, relocations, plans, slotMoves, workload, out }: SimArguments,
  orders: readonly SeedOrder[],
): Promise<boolean> {
  const summary = new Summary()
  const hashes = new Map<number, string>()
  const others = new Map<number, string>()
  // Both at once, so that every process goes on with what it has compiled.
  const lanes = twice ? Math.ceil(jobs / 2) : jobs
  const first = runSeeds(program, orders, lanes, plainSurroundings, (report) => {
    summary.add(report)
    const ok = 'result' in report && report.result.violations.length === 0
    process.stderr.write(`seed ${report.seed} ${ok ? 'ok' : 'FAILS'}\n`)
    if ('result' in report) hashes.set(report.seed, report.result.traceHash)
  })
  if (jobs === 1) await first
  const again = twice ? orders : []
  await runSeeds(program, again, Math.max(1, jobs - lanes), otherSurroundings, (report) => {
    if ('error' in report) summary.fail(report.seed, report.error)
    else others.set(report.seed, report.result.traceHash)
  })
  await first
  for (const [seed, hash] of others)
    if (hash !== hashes.get(seed))
      summary.fail(seed, `not deterministic: ${hashes.get(seed) ?? 'no trace'} and ${hash}`)
  for (const line of summary.lines(replayCommand({ shards, cache, relocations, plans, slotMoves, workload })))
    print(line)
  for (const result of summary.violating.slice(0, SHRUNK_SEEDS_MAX))
    await shrink(result, { seed: result.seed, shards, cache, relocations, plans, slotMoves, workload }, out)
  if (twice && summary.ok) print(`${orders.length} seeds twice: equal traces`)
  return summary.ok
}

async function runApart(order: SeedOrder): Promise<SeedResult | null> {
  let result: SeedResult | null = null
  await runSeeds(program, [order], 1, plainSurroundings, (report) => {
    if ('result' in report) result = report.result
    else process.stderr.write(`seed ${report.seed}: ${report.error}\n`)
  })
  return result
}

function keepHistory(result: SeedResult, out: string): void {
  mkdirSync(out, { recursive: true })
  for (const line of writeHistories(path.join(out, `seed-${result.seed}`), result.history, bandsOf(result)))
    print(line)
}

function shrink(result: SeedResult, order: SeedOrder, out: string): Promise<void> {
  keepHistory(result, out)
  return shrinkSeed(result, { order, out, print, run: runApart, watch: runOrder })
}

/** Runs one seed; returns whether it keeps every promise. */
async function runOne({ single, out }: SimArguments, order: SeedOrder): Promise<boolean> {
  if (single === 'tell') {
    const told = await printReadableRun(order, print)
    if (told.violations.length > 0) keepHistory(told, out)
    return told.violations.length === 0
  }
  const result = await runApart(order)
  if (result === null) return false
  const ok = result.violations.length === 0
  if (single === 'print-schedule') {
    process.stdout.write(formatSchedule(result.schedule))
    if (!ok) process.stderr.write(`${describeResult(result).join('\n')}\n`)
  } else if (ok) print(`seed ${order.seed} does not fail: there is nothing to make short`)
  else {
    for (const line of describeResult(result)) print(line)
    await shrink(result, order, out)
  }
  return ok
}

async function main(): Promise<void> {
  let options: SimArguments
  let schedule: string | undefined
  try {
    options = parseSimArguments(process.argv.slice(2))
    await findWorkloads(options.workload)
    if (options.scheduleFile !== undefined) {
      schedule = readFileSync(options.scheduleFile, 'utf8')
      parseSchedule(schedule)
    }
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n${usage}\n`)
    process.exitCode = 2
    return
  }
  if (options.worker) {
    serveParent()
    return
  }
  const { seeds, shards, cache, relocations, plans, slotMoves, workload } = options
  const orders = seeds.map((seed) => ({
    seed,
    shards,
    cache,
    relocations,
    plans,
    slotMoves,
    workload,
    schedule,
  }))
  const [order] = orders
  const ok =
    options.single !== null && order !== undefined
      ? await runOne(options, order)
      : await runMany(options, orders)
  process.exitCode = ok ? 0 : 1
}

await main()
