// An order to run a seed, with options that replace some of what the seed draws.
import { parseSchedule } from '../schedule/schedule.ts'
import { runSeed, type RunOptions, type SeedResult } from '../simulation/run-seed.ts'

/** Options for every seed of a command, in place of what each draws. */
export type CommonOrder = Pick<RunOptions, 'shards' | 'cache' | 'relocations' | 'plans' | 'slotMoves'>

export interface SeedOrder extends CommonOrder {
  readonly seed: number
  /** The text of exactly those faults that are injected; undefined: the seed draws them. */
  readonly schedule?: string | undefined
}

export type Watchers = Pick<RunOptions, 'sink' | 'message'>

/** Runs a seed. Throws ScheduleError before anything runs. */
export function runOrder(
  { seed, schedule, ...common }: SeedOrder,
  watchers: Watchers = {},
): Promise<SeedResult> {
  const faults = schedule === undefined ? undefined : parseSchedule(schedule)
  return runSeed(seed, { ...common, schedule: faults, ...watchers })
}

/** Reads a message of this program's own parent, so it checks only that the message is an order at all. */
export function asOrder(message: unknown): SeedOrder {
  if (typeof message !== 'object' || message === null || !('seed' in message))
    throw new Error('a parent sent something else than an order')
  const { seed, shards, cache, relocations, plans, slotMoves, schedule } = message as Partial<SeedOrder>
  return { seed: Number(seed), shards, cache, relocations, plans, slotMoves, schedule }
}
