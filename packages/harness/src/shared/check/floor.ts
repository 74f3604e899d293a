// Fails a run that did too little to prove anything. A run under 10 s goes on, up to that length, until a fault has had an effect and
// ended, and each workload has done its minimum.
import type { RelaxedCounts } from '../history/history.ts'
import type { Violation } from './violation.ts'

export interface RunSize {
  readonly simulatedSeconds: number
  readonly completedOperations: number
  readonly effectiveFaults: number
  /** The number of replica states compared with each other, and the number of acknowledged writes checked against the disks. */
  readonly comparedStates: number
  readonly durableWrites: number
}

export const runFloor: RunSize = {
  simulatedSeconds: 60,
  completedOperations: 300,
  effectiveFaults: 5,
  // A run usually has hundreds of each. A count below these minimums means that the check was barely exercised.
  comparedStates: 10,
  durableWrites: 10,
}

/**
 * Returns the minimum amount of work for a run with `seconds` of load. The minimums are scaled down for runs that are shorter than usual.
 */
export function floorFor(seconds: number): RunSize {
  const scaled = (full: number): number => Math.ceil(full * Math.min(1, seconds / runFloor.simulatedSeconds))
  return {
    simulatedSeconds: seconds,
    completedOperations: scaled(runFloor.completedOperations),
    effectiveFaults: scaled(runFloor.effectiveFaults),
    comparedStates: scaled(runFloor.comparedStates),
    durableWrites: scaled(runFloor.durableWrites),
  }
}

export function checkFloor(size: RunSize, floor: RunSize = runFloor): Violation[] {
  const names = Object.keys(floor) as (keyof RunSize)[]
  return names
    .filter((name) => size[name] < floor[name])
    .map((name) => ({
      checker: 'floor',
      message: `the run did too little: ${name} is ${size[name]}, expected at least ${floor[name]}`,
      operations: [],
    }))
}

const BARRIER_WAITS_MIN = 20
const MEMORY_READS_MIN = 5

/**
 * Fails a run that barely exercised its near caches. `barrierWaits` is the number of answers that waited for an invalidation. Each large
 * program invalidates its whole slot, so a run with them needs only some reads from memory.
 */
export function checkNearFloor(
  { lease, fromMemory }: Pick<RelaxedCounts, 'lease' | 'fromMemory'>,
  barrierWaits: number,
  hasLargePrograms = false,
): Violation[] {
  const shortfalls = [
    (hasLargePrograms ? fromMemory < MEMORY_READS_MIN : fromMemory === 0 || 3 * fromMemory < lease) &&
      `${fromMemory} of ${lease} lease reads came from memory, expected at least ${hasLargePrograms ? MEMORY_READS_MIN : 'a third'}`,
    barrierWaits < BARRIER_WAITS_MIN &&
      `${barrierWaits} answers waited for an invalidation, expected at least ${BARRIER_WAITS_MIN}`,
  ]
  return shortfalls
    .filter((shortfall) => shortfall !== false)
    .map((shortfall) => ({
      checker: 'floor',
      message: `near caches were not exercised enough: ${shortfall}`,
      operations: [],
    }))
}

const PARTIAL_APPLY_TURNS_MIN = 20

/** Fails a run with large programs in which nodes hardly ever had a partly applied log entry. */
export function checkLargeProgramFloor(turns: number): Violation[] {
  if (turns >= PARTIAL_APPLY_TURNS_MIN) return []
  const shortfall = `${turns} event loop turns found a log entry partly applied, expected at least ${PARTIAL_APPLY_TURNS_MIN}`
  return [
    { checker: 'floor', message: `large programs were not exercised enough: ${shortfall}`, operations: [] },
  ]
}
