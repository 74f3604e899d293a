// Checks that counters are exact: the final value includes every acknowledged increment and no failed increment. It may include increments
// whose outcome is unknown. The check does not rely on the execution order that the cluster reports.
import type { Operation } from '../history/history.ts'
import type { Violation } from './violation.ts'

export interface CounterTotal {
  readonly key: string
  readonly acknowledged: number
  readonly unknown: number
  /** Null if no final read succeeded. */
  readonly final: number | null
}

/** Sums the increments of each counter. `finalReads` maps each key to a linearizable read made after all other operations had ended. */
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
