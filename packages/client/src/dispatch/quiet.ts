// Waits until nothing is under way in a client, for programs that end.
import type { ClientRuntime } from '../runtime.ts'

/** A part of the client in which something may be under way. */
export interface Busy {
  readonly isIdle: boolean
  onIdle: (() => void) | null
}

/** Resolves when all parts are idle at once, or after `longestMs`. An `update` is under way also between two of its operations. */
export function quiet(
  components: readonly Busy[],
  timers: ClientRuntime['timers'],
  longestMs: number,
): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      timer.cancel()
      for (const part of components) part.onIdle = null
      resolve()
    }
    const timer = timers.after(longestMs, finish)
    const check = (): void => {
      if (components.every(({ isIdle }) => isIdle)) finish()
    }
    for (const part of components) part.onIdle = check
    check()
  })
}
