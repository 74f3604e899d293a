// Waits until a client has no work in flight, for a graceful shutdown.
import type { ClientRuntime } from '../runtime.ts'

/** A client component that can have work in flight. */
export interface IdleSource {
  readonly isIdle: boolean
  onIdle: (() => void) | null
}

/** Resolves when all components are idle at the same time, or after `maxMs`. */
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
