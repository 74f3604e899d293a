import type { Timer, Timers } from '../timers.ts'
import { clearTimeout, now, setImmediate, setTimeout } from './native-timers.ts'

/** Node turns a longer delay into 1 ms (with a warning), so that a long wait consists of several. */
const DELAY_MS_MAX = 2_147_483_647

/** Timers of the event loop. An armed timer keeps the process alive, as `setTimeout` does. */
export function createRealTimers(): Timers {
  return { after, endOfTurn: (callback) => void setImmediate(callback) }
}

function after(delayMs: number, callback: () => void): Timer {
  if (Number.isNaN(delayMs)) throw new RangeError('a timer needs a delay, got NaN')
  const dueAt = now() + Math.max(0, delayMs)
  let handle: ReturnType<typeof setTimeout> | undefined

  // libuv counts whole milliseconds from the start of the loop's turn, and would nearly always fire a fraction early. One more
  // millisecond saves an idle process a second awakening for each timer.
  const arm = (): void => {
    const left = dueAt - now()
    handle = setTimeout(fire, left > 0 ? Math.min(Math.ceil(left) + 1, DELAY_MS_MAX) : 0)
  }
  // The port promises "not before", and leases and timeouts rely on it.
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
  }
}
