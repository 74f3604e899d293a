// Checks a complete client history, applying to each key the checks for its kind.
import { placeMemoryReads } from '@quorate/linearizability'
import type { Operation } from '../history/history.ts'
import { isTtlKey } from '../history/plan.ts'
import { checkEpochs, withoutPageEpochs } from './epochs.ts'
import { checkExpiry } from './expiry.ts'
import { checkLinearizable, type LinearizableOptions } from './linearizable.ts'
import { isPositioned } from './positioned.ts'
import { checkPositions } from './positions.ts'
import { checkStaleness } from './staleness.ts'
import type { Violation } from './violation.ts'

/** A workload passes `context.checkLinearizable` as `check`, so that the run's report knows what was checked. */
export function judgeHistory(
  history: readonly Operation[],
  check: typeof checkOperations = checkOperations,
): Violation[] {
  const violations: Violation[] = []
  const validKeys = new Set<string>()
  for (const [key, all] of placedByKey(history)) {
    const operations = withoutPageEpochs(all)
    const wrong = [
      ...checkEpochs(all),
      ...(isTtlKey(key)
        ? checkExpiry(operations)
        : [...checkPositions(operations), ...checkStaleness(operations.filter(isPositioned))]),
    ]
    violations.push(...wrong)
    // Skip the linearizability check for a key whose positions are already wrong, because it would report nothing new.
    if (wrong.length === 0) validKeys.add(key)
  }
  const valid = history.filter(({ key }) => validKeys.has(key))
  return [...violations, ...check(valid, { checksPositions: true })]
}

/** Checks that a history is linearizable, whatever its keys are named. */
export function checkOperations(history: readonly Operation[], options: LinearizableOptions): Violation[] {
  return checkLinearizable(comparableByKey(history), options)
}

/** Groups operations by key, with the positions that the linearizability checker needs. */
export function comparableByKey(history: readonly Operation[]): Map<string, readonly Operation[]> {
  return new Map([...placedByKey(history)].map(([key, all]) => [key, withoutPageEpochs(all)]))
}

export function operationsByKey(history: readonly Operation[]): Map<string, Operation[]> {
  return Map.groupBy(history, ({ key }) => key)
}

/** Groups operations by key, and adjusts the positions of near cache reads so that they can be compared with real time. */
export function placedByKey(history: readonly Operation[]): Map<string, readonly Operation[]> {
  return new Map([...operationsByKey(history)].map(([key, all]) => [key, placeMemoryReads(all)]))
}
