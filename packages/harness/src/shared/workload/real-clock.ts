// The clock for workloads that run on real processes.
import type { WorkerClock } from './worker.ts'

export const realClock: WorkerClock = {
  nowMs: () => performance.now(),
  // `setTimeout` takes at least 1 ms, so shorter delays use `setImmediate`.
  sleep: (delayMs) =>
    new Promise((resolve) => {
      if (delayMs < 1) setImmediate(resolve)
      else setTimeout(resolve, delayMs)
    }),
}
