import type { Clock } from '../clock.ts'
import { now, wallNow } from './native-timers.ts'

/** The clock of this machine: `performance.now` for durations, `Date.now` for what people call time. */
export function createRealClock(): Clock {
  return { monotonicMs: now, wallMs: wallNow }
}
