// Polls for a condition, in real or virtual time.
import { setTimeout as sleep } from 'node:timers/promises'

const POLL_MS = 50

export interface Time {
  nowMs(): number
  sleep(ms: number): Promise<void>
}

const realTime: Time = { nowMs: () => performance.now(), sleep: (ms) => sleep(ms) }

/**
 * Returns the first non-null result of `poll`, or null after the timeout. Faults that also run in the simulator pass their lab as `time`.
 */
export async function waitFor<Found>(
  poll: () => Found | null | Promise<Found | null>,
  timeoutMs: number,
  time: Time = realTime,
): Promise<Found | null> {
  const deadlineMs = time.nowMs() + timeoutMs
  for (;;) {
    const found = await poll()
    if (found !== null || time.nowMs() >= deadlineMs) return found
    await time.sleep(POLL_MS)
  }
}
