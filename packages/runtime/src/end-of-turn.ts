// Lets many callers share one callback at the end of an event loop turn, which is cheaper than one each.
import type { Timers } from './timers.ts'

/**
 * Returns an `endOfTurn` that runs the callbacks of one turn together, in their order. A callback that is added while they run waits for the
 * next turn, and so do the remaining callbacks if one throws.
 */
export function sharedEndOfTurn(timers: Timers): Timers['endOfTurn'] {
  /** Invariant: `run` is scheduled whenever this list is not empty. */
  let waiting: (() => void)[] = []
  const add = (callback: () => void): void => {
    if (waiting.push(callback) === 1) timers.endOfTurn(run)
  }
  const run = (): void => {
    const due = waiting
    waiting = []
    let begun = 0
    try {
      for (const callback of due) {
        begun += 1
        callback()
      }
    } catch (error) {
      for (const callback of due.slice(begun)) add(callback)
      throw error
    }
  }
  return add
}
