// Timers that let the process read its sockets after a stall, before an overdue timeout blames a node for not responding.
import { limits } from '@quorate/protocol'
import { sharedEndOfTurn } from '@quorate/runtime'
import type { ClientRuntime } from '../runtime.ts'

/**
 * A timer that fires this many ms late indicates a stall: the event loop was blocked, or the process was paused. Nodes use the same
 * threshold.
 */
export const STALL_THRESHOLD_MS: number = limits.heartbeatMs

/**
 * Returns timers whose overdue callbacks are deferred by one event loop turn, until the sockets have been read (docs/internals/time.md,
 * "Stalls"). The response that a timeout is waiting for may already be in a socket buffer. If it is not, the timeout fires only one turn
 * later.
 */
export function stallTolerantTimers({
  clock,
  timers,
}: Pick<ClientRuntime, 'clock' | 'timers'>): ClientRuntime['timers'] {
  return {
    endOfTurn: sharedEndOfTurn(timers),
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
        ...(timer.keepAlive !== undefined && { keepAlive: timer.keepAlive.bind(timer) }),
      }
    },
  }
}
