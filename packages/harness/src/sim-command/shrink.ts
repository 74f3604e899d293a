// Shrinks a failing seed to a short schedule that still fails, and writes the schedule and the page of that run.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { formatSeedPage } from '../page/seed-page.ts'
import { formatSchedule, type ScheduledFault } from '../schedule/schedule.ts'
import type { SeedResult } from '../simulation/run-seed.ts'
import type { TraceLine } from '../simulation/trace.ts'
import type { ObservedMessage } from '../simulation/observed-message.ts'
import { replayCommand } from './arguments.ts'
import type { SeedJob, RunObservers } from './seed-job.ts'

/** How many runs one seed may take. */
const RUNS_MAX = 24

export interface ShrinkOptions {
  readonly job: SeedJob
  /** Directory for the files. */
  readonly out: string
  readonly print: (line: string) => void
  /** Runs an order in a process of its own; null if that gave no result. */
  readonly run: (job: SeedJob) => Promise<SeedResult | null>
  /** Runs an order in this process, and reports what happens. */
  readonly watch: (job: SeedJob, observers: RunObservers) => Promise<SeedResult>
}

/** Shrinks the faults of `result`, which the order gave: a run with violations. */
export async function shrinkSeed(result: SeedResult, options: ShrinkOptions): Promise<void> {
  const { job, out, print, run, watch } = options
  const { seed } = job
  const checkers = new Set(result.violations.map(({ checker }) => checker))
  const jobOf = (faults: readonly ScheduledFault[]): SeedJob => ({
    ...job,
    schedule: formatSchedule(faults),
  })
  // A run that fails by another checker has another bug.
  const fails = async (faults: readonly ScheduledFault[]): Promise<boolean> =>
    (await run(jobOf(faults)))?.violations.some(({ checker }) => checkers.has(checker)) === true
  const { faults, runs } = await shrinkFaults(result.schedule, fails, RUNS_MAX)
  const file = path.join(out, `seed-${seed}.schedule`)
  const replay = `${replayCommand(job)} --schedule ${file}`
  print(
    `seed ${seed} still fails with ${faults.length} of its ${result.schedule.length} faults (${runs} runs):`,
  )
  if (faults.length > 0) print(formatSchedule(faults).trimEnd().replaceAll(/^/gm, '  '))
  writeFileSync(file, `# ${replay}\n${formatSchedule(faults)}`)
  const lines: TraceLine[] = []
  const messages: ObservedMessage[] = []
  const last = await watch(jobOf(faults), {
    sink: (line) => lines.push(line),
    message: (message) => messages.push(message),
  })
  const page = path.join(out, `seed-${seed}.html`)
  writeFileSync(page, formatSeedPage({ ...last, lines, messages }, replay))
  print(`  written: ${file}, ${page}`)
  print(`  ${replay}`)
}

/**
 * Leaves out faults, in halves and then one by one, as long as the run still fails (delta debugging: Zeller and Hildebrandt,
 * "Simplifying and isolating failure-inducing input", TSE 2002). Returns those that are left, in the order given.
 *
 * `fails` runs the seed with only these faults. It is called at most `runsMax` times; a fault that could not be tried stays.
 */
export async function shrinkFaults<Part>(
  faults: readonly Part[],
  fails: (only: readonly Part[]) => Promise<boolean>,
  runsMax: number,
): Promise<{ faults: Part[]; runs: number }> {
  let left = [...faults]
  let runs = 0
  for (let chunk = left.length; left.length > 0; chunk = Math.ceil(chunk / 2)) {
    const before = left.length
    // Begins at the end: faults that came after the failure are the first to go.
    for (let to = left.length; to > 0; to -= chunk) {
      if (runs === runsMax) return { faults: left, runs }
      const without = [...left.slice(0, Math.max(0, to - chunk)), ...left.slice(to)]
      runs += 1
      if (await fails(without)) left = without
    }
    if (chunk === 1 && left.length === before) break
  }
  return { faults: left, runs }
}
