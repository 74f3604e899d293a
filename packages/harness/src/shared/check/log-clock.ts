/**
 * Compares the log clock with the true time, which only a simulation knows. Keys expire by the log clock, so they expire early if it runs
 * ahead (H6, H7). Most clocks are correct at any moment, so a faulty clock, even the leader's, must not advance the log clock by an hour.
 */
import type { Operation } from '../history/history.ts'
import type { Violation } from './violation.ts'

/**
 * How far the log clock may be ahead of the true time. Some drift is legitimate: while the log clock is ahead of the nodes' clocks, the
 * leader advances it by its own clock (docs/internals/time.md), which may run at double speed for several seconds.
 */
const AHEAD_MS_MAX = 60_000

/**
 * Reports the answer whose log time is furthest ahead, if it exceeds the limit. `wallMsAt` converts a history timestamp to the true time.
 */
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
