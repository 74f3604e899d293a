// Compares the execution order that the system reports with real time.
import type { Operation } from '../history/history.ts'
import type { Violation } from './violation.ts'

export type Positioned<One extends Operation = Operation> = One & {
  readonly position: NonNullable<Operation['position']>
}

export function isPositioned<One extends Operation>(operation: One): operation is Positioned<One> {
  return operation.position !== null
}

/**
 * Checks that every answer reports its position in the execution order, because the other checks would silently skip an answer without one.
 */
export function checkPositioned(checker: string, operations: readonly Operation[]): Violation[] {
  const without = operations.find(({ type, position }) => type === 'ok' && position === null)
  return without === undefined
    ? []
    : [{ checker, message: 'an answer carries no position', operations: [without] }]
}

export function answersOf<One extends Operation>(operations: readonly One[]): Positioned<One>[] {
  return operations.filter(isPositioned).filter(({ type }) => type === 'ok')
}

/** Sorts the answers of one key by position. Within a version the write comes first, then the hits, then the misses. */
export function sortByPosition<One extends Positioned>(
  answers: readonly One[],
  isWriter: (answer: One) => boolean = ({ applied }) => applied,
): One[] {
  const rank = (answer: One): number => (isWriter(answer) ? 0 : answer.seen?.version == null ? 2 : 1)
  return answers.toSorted(
    (left, right) =>
      left.position.epoch - right.position.epoch ||
      left.position.version - right.position.version ||
      rank(left) - rank(right) ||
      left.callMs - right.callMs,
  )
}

/** Checks that if operation A returned before B was called, A is ordered before B. Stale reads are exempt (staleness.ts). */
export function checkRealTime(ordered: readonly Positioned[]): Violation[] {
  let earliest: Positioned | null = null
  for (const operation of ordered.toReversed()) {
    if (operation.how === 'stale') continue
    const earliestReturnMs: number = earliest?.returnMs ?? Infinity
    if (earliest !== null && earliestReturnMs < operation.callMs)
      return [
        {
          checker: 'positions',
          message: 'the order of the positions contradicts real time',
          operations: [operation, earliest],
        },
      ]
    if ((operation.returnMs ?? Infinity) < earliestReturnMs) earliest = operation
  }
  return []
}
