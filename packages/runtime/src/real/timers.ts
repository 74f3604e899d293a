import type { Timer, Timers } from '../timers.ts'
import { clearTimeout, now, setImmediate, setTimeout } from './native-timers.ts'

/** Node replaces any longer delay with 1 ms and prints a warning, so longer waits are split into several timers. */
export const DELAY_MS_MAX = 2_147_483_647

/** Timers of the event loop. An armed timer keeps the process alive, as `setTimeout` does. */
export function createRealTimers(): Timers {
  return { after, endOfTurn: (callback) => void setImmediate(callback) }
}

function after(delayMs: number, callback: () => void): Timer {
  if (Number.isNaN(delayMs)) throw new RangeError('a timer needs a delay, got NaN')
  const dueAt = now() + Math.max(0, delayMs)
  let handle: ReturnType<typeof setTimeout> | undefined

  // libuv measures whole milliseconds from the start of the event loop turn, so timers would nearly always fire slightly early. Adding 1 ms
  // saves an idle process a second wakeup per timer.
  const arm = (): void => {
    const left = dueAt - now()
    const keepsAlive = handle?.hasRef() ?? true
    handle = setTimeout(fire, left > 0 ? Math.min(Math.ceil(left) + 1, DELAY_MS_MAX) : 0)
    if (!keepsAlive) handle.unref()
  }
  // Re-arm if the timer fired early. `Timers` guarantees the full delay, and leases and timeouts rely on that guarantee.
  const fire = (): void => {
    if (now() < dueAt) return arm()
    handle = undefined
    callback()
  }
  arm()
  return {
    cancel: () => {
      clearTimeout(handle)
      handle = undefined
    },
    keepAlive: (keepsAlive) => void (keepsAlive ? handle?.ref() : handle?.unref()),
  }
}
