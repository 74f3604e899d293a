// Checks the reported age of stale reads. A stale read may miss recent operations, but not operations that are older than its age.
import { type Violation, violationsOf } from './violation.ts'
import type { Positioned } from './positioned.ts'

const violation = violationsOf('staleness')

/** The clock that measures a read's age may run at half speed, so the read may be twice as old as reported. */
const SLOWEST_CLOCK = 0.5

/**
 * Checks the stale reads of one key. A read called at time c with age a must reflect every operation that had ended by c - a, so its
 * position must not be lower than theirs. The returned value is checked separately (linearizable.ts, expiry.ts).
 */
export function checkStaleness(operations: readonly Positioned[]): Violation[] {
  const ended = operations
    .filter(({ how, returnMs }) => how !== 'stale' && returnMs !== null)
    .toSorted((left, right) => (left.returnMs ?? 0) - (right.returnMs ?? 0))
  const stale = operations.filter(({ how }) => how === 'stale')
  const violations: Violation[] = []
  for (const read of stale) {
    const { age = null, maxAge } = read
    if (maxAge !== undefined && (age === null || age > maxAge))
      violations.push(violation(`a stale read with maxAge ${maxAge} ms returned age ${String(age)}`, read))
    if (age === null) continue
    const horizonMs = read.callMs - age / SLOWEST_CLOCK
    const missed = ended.find((other) => (other.returnMs ?? Infinity) < horizonMs && isBelow(read, other))
    if (missed !== undefined)
      violations.push(
        violation(`a stale read of age ${age} ms missed an operation older than that`, read, missed),
      )
  }
  return violations
}

function isBelow({ position: own }: Positioned, { position: other }: Positioned): boolean {
  return own.epoch === other.epoch ? own.version < other.version : own.epoch < other.epoch
}
