// Shrinks a failing seed to a short fault schedule that still fails, and writes that schedule and its HTML report.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { formatSeedPage } from './seed-report.ts'
import { formatSchedule, type ScheduledFault } from '../../shared/nemesis/schedule.ts'
import type { SeedResult } from '../seed/run-seed.ts'
import type { TraceLine } from '../cluster/trace.ts'
import type { ObservedMessage } from '../cluster/observed-message.ts'
import { replayCommand } from './arguments.ts'
import type { SeedJob, RunObservers } from './seed-job.ts'

/** The maximum number of runs spent on shrinking one seed. */
const RUNS_MAX = 24

export interface ShrinkOptions {
  readonly job: SeedJob
  /** The output directory. */
  readonly out: string
  readonly print: (line: string) => void
  /** Runs a job in a child process. Resolves with null if the child produced no result. */
  readonly run: (job: SeedJob) => Promise<SeedResult | null>
  /** Runs a job in this process, and reports its events to the observers. */
  readonly watch: (job: SeedJob, observers: RunObservers) => Promise<SeedResult>
}

/** Shrinks the fault schedule of `result`, which must be a failing run of `options.job`. */
export async function shrinkSeed(result: SeedResult, options: ShrinkOptions): Promise<void> {
  const { job, out, print, run, watch } = options
  const { seed } = job
  const checkers = new Set(result.violations.map(({ checker }) => checker))
  const jobOf = (faults: readonly ScheduledFault[]): SeedJob => ({
    ...job,
    schedule: formatSchedule(faults),
  })
  // Only accept failures from the original checkers, because a failure of another checker indicates a different bug.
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
 * Removes faults, first in halves and finally one by one, as long as the run still fails (delta debugging: Zeller and Hildebrandt,
 * "Simplifying and isolating failure-inducing input", TSE 2002). Returns the remaining faults in their original order.
 *
 * `fails` runs the seed with only the given faults. It is called at most `runsMax` times, and faults that were not tried by then are kept.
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
    // Start from the end, so that faults injected after the failure are removed first.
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
