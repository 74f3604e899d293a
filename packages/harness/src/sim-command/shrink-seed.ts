// Shrinks a failing seed to a short schedule that still fails, and draws what then happens. Both files lie next to each other.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { formatSeedPage } from '../page/seed-page.ts'
import { formatSchedule, type ScheduledFault } from '../schedule/schedule.ts'
import type { SeedResult } from '../simulation/run-seed.ts'
import type { TraceLine } from '../simulation/trace.ts'
import type { ObservedMessage } from '../simulation/observed-message.ts'
import type { CommonOrder, SeedOrder, Watchers } from './run-order.ts'
import { shrinkFaults } from './shrink.ts'

/** How many runs one seed may take. */
const RUNS_MAX = 24

export interface ShrinkOptions {
  readonly order: SeedOrder
  /** Directory for the files. */
  readonly out: string
  readonly print: (line: string) => void
  /** Runs an order in a process of its own; null if that gave no result. */
  readonly run: (order: SeedOrder) => Promise<SeedResult | null>
  /** Runs an order in this process, and reports what happens. */
  readonly watch: (order: SeedOrder, watchers: Watchers) => Promise<SeedResult>
}

/** Shrinks the faults of `result`, which the order gave: a run with violations. */
export async function shrinkSeed(result: SeedResult, options: ShrinkOptions): Promise<void> {
  const { order, out, print, run, watch } = options
  const { seed } = order
  const checkers = new Set(result.violations.map(({ checker }) => checker))
  const orderOf = (faults: readonly ScheduledFault[]): SeedOrder => ({
    ...order,
    schedule: formatSchedule(faults),
  })
  // A run that fails by another checker has another bug.
  const fails = async (faults: readonly ScheduledFault[]): Promise<boolean> =>
    (await run(orderOf(faults)))?.violations.some(({ checker }) => checkers.has(checker)) === true
  const { faults, runs } = await shrinkFaults(result.schedule, fails, RUNS_MAX)
  const file = path.join(out, `seed-${seed}.schedule`)
  const replay = `${replayCommand(order)} --seed ${seed} --schedule ${file}`
  print(
    `seed ${seed} still fails with ${faults.length} of its ${result.schedule.length} faults (${runs} runs):`,
  )
  if (faults.length > 0) print(formatSchedule(faults).trimEnd().replaceAll(/^/gm, '  '))
  writeFileSync(file, `# ${replay}\n${formatSchedule(faults)}`)
  const lines: TraceLine[] = []
  const messages: ObservedMessage[] = []
  const last = await watch(orderOf(faults), {
    sink: (line) => lines.push(line),
    message: (message) => messages.push(message),
  })
  const picture = path.join(out, `seed-${seed}.html`)
  writeFileSync(picture, formatSeedPage({ ...last, lines, messages }, replay))
  print(`  written: ${file}, ${picture}`)
  print(`  ${replay}`)
}

/** Returns the command that runs the simulator, up to the seed. */
export function replayCommand({
  shards,
  cache,
  relocations,
  plans,
  slotMoves,
  workload,
}: CommonOrder): string {
  const flags = [
    ...(shards === undefined ? [] : [`--shards ${shards}`]),
    ...(cache === true ? ['--cache'] : []),
    ...(relocations === true ? ['--moves'] : []),
    ...(plans === true ? ['--plans'] : []),
    ...(slotMoves === true ? ['--slot-moves'] : []),
    ...(workload === undefined ? [] : [`--workload ${workload}`]),
  ]
  return ['node packages/harness/dist/main-sim.js', ...flags].join(' ')
}
