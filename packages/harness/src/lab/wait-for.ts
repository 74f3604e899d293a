// Waits until something can be seen, in real or in virtual time.
import { setTimeout as sleep } from 'node:timers/promises'

const POLL_MS = 50

export interface Time {
  nowMs(): number
  sleep(ms: number): Promise<void>
}

const realTime: Time = { nowMs: () => performance.now(), sleep: (ms) => sleep(ms) }

/** Returns what `poll` finds, as soon as that is not null; null after the timeout. A fault for both labs passes its lab as `time`. */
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
