// The time of workloads that run on real processes.
import type { WorkerClock } from './worker.ts'

export const realClock: WorkerClock = {
  nowMs: () => performance.now(),
  // The shortest timer takes a whole millisecond, so a load without pauses uses none.
  sleep: (delayMs) =>
    new Promise((resolve) => {
      if (delayMs < 1) setImmediate(resolve)
      else setTimeout(resolve, delayMs)
    }),
}
