// The port's only source of time and randomness (docs/internals/architecture.md, "Determinism").
import {
  acceptPriority,
  createRealClock,
  createRealRandom,
  createRealTimers,
  type PacerDeps,
  realIdleMs,
  type Runtime,
  type Timer,
  type Timers,
} from '@quorate/runtime'

export interface PortRuntime extends Pick<Runtime, 'clock' | 'random' | 'acceptPriority'>, PacerDeps {}

export function createRealPortRuntime(): PortRuntime {
  const clock = createRealClock()
  return {
    clock,
    timers: createRealTimers(),
    random: createRealRandom(),
    now: () => clock.monotonicMs(),
    idleMs: realIdleMs,
    acceptPriority,
  }
}

export const nextTurn = (timers: Timers): Promise<void> => new Promise((resolve) => timers.endOfTurn(resolve))

export const sleep = (timers: Timers, ms: number): Promise<void> =>
  new Promise((resolve) => void timers.after(ms, resolve))

/** Sets a timer that does not keep the process alive. */
export function backgroundTimer(timers: Timers, ms: number, run: () => void): Timer {
  const timer = timers.after(ms, run)
  timer.keepAlive?.(false)
  return timer
}

/** Calls `run` every `ms`, without keeping the process alive. */
export function backgroundInterval(timers: Timers, ms: number, run: () => void): Timer {
  const fire = (): void => {
    timer = backgroundTimer(timers, ms, fire)
    run()
  }
  let timer = backgroundTimer(timers, ms, fire)
  return { cancel: () => timer.cancel() }
}
