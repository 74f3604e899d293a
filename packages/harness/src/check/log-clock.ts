/**
 * Compares the log clock with the right time, which only a simulated world knows. Keys live by the log clock, so what it gains
 * they lose (H6, H7). Most clocks are right at any moment, so that no wrong one, the leader's included, may move the log clock by
 * an hour.
 */
import type { Operation } from '../workload/history.ts'
import type { Violation } from './violation.ts'

/**
 * How far ahead the log clock may be. A leader whose log is ahead of the clocks that it hears of goes by its own rate
 * (docs/internals/time.md), which may be twice the right one for seconds.
 */
const AHEAD_MS_MAX = 60_000

/** Returns the answer that is furthest ahead, if it is too far. `wallMsAt` gives the right time at a moment of the history. */
export function checkLogClock(
  operations: readonly Operation[],
  wallMsAt: (nowMs: number) => number,
): Violation[] {
  let worst: { readonly operation: Operation; readonly aheadMs: number } | null = null
  for (const operation of operations) {
    const { position, returnMs } = operation
    if (position === null || returnMs === null) continue
    const aheadMs = position.t - wallMsAt(returnMs)
    if (aheadMs > (worst?.aheadMs ?? AHEAD_MS_MAX)) worst = { operation, aheadMs }
  }
  if (worst === null) return []
  const message = `the log clock is ${Math.ceil(worst.aheadMs)} ms ahead of the true time`
  return [{ checker: 'log-clock', message, operations: [worst.operation] }]
}
