import type { Clock } from '../clock.ts'
import { now, wallNow } from './native-timers.ts'

/** This machine's clock: `performance.now` for durations, and `Date.now` for wall-clock time. */
export function createRealClock(): Clock {
  return { monotonicMs: now, wallMs: wallNow }
}
