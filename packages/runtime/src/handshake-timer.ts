// The timeout of a dial, which does not blame the other side for the long turns of this process.
import type { Timer, Timers } from './timers.ts'

/** Twice the round trips that TCP, TLS 1.2, WebSocket and the hello take together. */
const STEPS = 10

/**
 * Like `timers.after`, but waits in steps, so that the event loop turns at least `STEPS` times. Each round trip of a handshake needs a
 * turn. A process that is busy with many dials would otherwise give up all of them, dial again, and never finish one.
 */
export function startHandshakeTimer(timers: Timers, delayMs: number, callback: () => void): Timer {
  let timer: Timer
  const wait = (steps: number): void => {
    timer = timers.after(delayMs / STEPS, steps === 1 ? callback : () => wait(steps - 1))
  }
  wait(STEPS)
  return { cancel: () => timer.cancel() }
}
