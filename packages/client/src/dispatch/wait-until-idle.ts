// Waits until nothing is under way in a client, for programs that end.
import type { ClientRuntime } from '../runtime.ts'

/** A part of the client in which something may be under way. */
export interface IdleSource {
  readonly isIdle: boolean
  onIdle: (() => void) | null
}

/** Resolves when all parts are idle at once, or after `maxMs`. An `update` is under way also between two of its operations. */
export function waitUntilIdle(
  components: readonly IdleSource[],
  timers: ClientRuntime['timers'],
  maxMs: number,
): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      timer.cancel()
      for (const component of components) component.onIdle = null
      resolve()
    }
    const timer = timers.after(maxMs, finish)
    const check = (): void => {
      if (components.every(({ isIdle }) => isIdle)) finish()
    }
    for (const component of components) component.onIdle = check
    check()
  })
}
