// Checks a complete client history, applying to each key the checks for its kind.
import { groupBy, type Operation } from '../history/history.ts'
import { isTtlKey } from '../history/plan.ts'
import { checkEpochs, withoutPageEpochs } from './epochs.ts'
import { checkExpiry } from './expiry.ts'
import { checkLinearizable } from './linearizable.ts'
import { placeMemoryReads } from './memory-reads.ts'
import { isPositioned } from './positioned.ts'
import { checkPositions } from './positions.ts'
import { checkStaleness } from './staleness.ts'
import type { Violation } from './violation.ts'

export function judgeHistory(history: readonly Operation[]): Violation[] {
  const violations: Violation[] = []
  const validKeys = new Map<string, readonly Operation[]>()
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
    if (wrong.length === 0) validKeys.set(key, operations)
  }
  return [...violations, ...checkLinearizable(validKeys)]
}

export function operationsByKey(history: readonly Operation[]): Map<string, Operation[]> {
  return groupBy(history, ({ key }) => key)
}

/** Groups operations by key, and adjusts the positions of near cache reads so that they can be compared with real time. */
export function placedByKey(history: readonly Operation[]): Map<string, readonly Operation[]> {
  return new Map([...operationsByKey(history)].map(([key, all]) => [key, placeMemoryReads(all)]))
}
