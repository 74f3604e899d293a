// Checks that counters are exact: the final value holds every acknowledged increment, perhaps some of unknown outcome, and none
// that certainly did not happen. Needs no positions.
import type { Operation } from '../workload/history.ts'
import type { Violation } from './violation.ts'

export interface CounterTotal {
  readonly key: string
  readonly acknowledged: number
  readonly unknown: number
  /** Null if no final read succeeded. */
  readonly final: number | null
}

/** Sums up the increments of each counter. `finalReads` are linearizable reads made after every other operation had ended, by key. */
export function totalCounters(
  history: readonly Operation[],
  finalReads: ReadonlyMap<string, number | null>,
): CounterTotal[] {
  const totals = new Map<string, { acknowledged: number; unknown: number }>()
  for (const { f, type, key, argument, applied } of history) {
    if (f !== 'incr' || typeof argument !== 'number') continue
    const total = totals.get(key) ?? { acknowledged: 0, unknown: 0 }
    totals.set(key, total)
    if (type === 'ok' && applied) total.acknowledged += argument
    if (type === 'info') total.unknown += argument
  }
  return [...totals].map(([key, total]) => ({ key, ...total, final: finalReads.get(key) ?? null }))
}

export function checkCounters(totals: readonly CounterTotal[]): Violation[] {
  return totals
    .filter(
      ({ final, acknowledged, unknown }) =>
        final === null || final < acknowledged || final > acknowledged + unknown,
    )
    .map(({ key, final, acknowledged, unknown }) => ({
      checker: 'counters',
      message: `${key} is ${String(final)}, expected ${acknowledged} from acknowledged increments plus up to ${unknown} of unknown outcome`,
      operations: [],
    }))
}
