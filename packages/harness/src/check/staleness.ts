// Checks the age of stale reads. A stale read may miss operations that ended before it was called, but none that ended longer ago
// than its age.
import { type Violation, violationsOf } from './violation.ts'
import type { Positioned } from './positioned.ts'

const violation = violationsOf('staleness')

/** Clocks that measure ages may run at half the right speed, so a read may be twice as old as it says. */
const SLOWEST_CLOCK = 0.5

/**
 * Checks the stale reads of one key. A read called at c with age a shows a state that includes every operation which had ended by
 * c - a: its position is not below any of theirs. The models check whether the read shows what that state holds (linearizable.ts,
 * expiry.ts).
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
