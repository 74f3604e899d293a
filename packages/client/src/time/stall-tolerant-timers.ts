// Timers that let this process read its sockets before a late timer judges anybody for silence.
import { limits } from '@quorate/protocol'
import type { ClientRuntime } from '../runtime.ts'

/**
 * A timer that fires later than this shows that nothing ran here meanwhile, ms: the program computed, or was stopped. Nodes use the same
 * bound.
 */
export const STALL_THRESHOLD_MS: number = limits.heartbeatMs

/**
 * Returns timers whose late callbacks run one turn of the event loop later, after the sockets have been read (docs/internals/time.md,
 * "Stalls"): the answer that a callback would miss may have been waiting there for long. If there is none, the callback is only that one
 * turn later.
 */
export function stallTolerantTimers({
  clock,
  timers,
}: Pick<ClientRuntime, 'clock' | 'timers'>): ClientRuntime['timers'] {
  return {
    endOfTurn: (callback) => timers.endOfTurn(callback),
    after: (delayMs, callback) => {
      const dueAt = clock.monotonicMs() + delayMs
      let isCancelled = false
      const timer = timers.after(delayMs, () => {
        if (clock.monotonicMs() - dueAt < STALL_THRESHOLD_MS) return callback()
        timers.endOfTurn(() => {
          if (!isCancelled) callback()
        })
      })
      return {
        cancel: () => {
          isCancelled = true
          timer.cancel()
        },
      }
    },
  }
}
