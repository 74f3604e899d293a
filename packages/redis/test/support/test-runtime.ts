// A real runtime that looks up the global timers and clocks at each call, so that a test can replace them.
import { createRealPortRuntime, type PortRuntime } from '../../src/state/port-runtime.ts'

export const testRuntime: PortRuntime = {
  ...createRealPortRuntime(),
  clock: { monotonicMs: () => performance.now(), wallMs: () => Date.now() },
  timers: {
    endOfTurn: (run) => void setImmediate(run),
    after: (ms, run) => {
      const timeout = setTimeout(run, Math.min(ms, 2 ** 31 - 1))
      return {
        cancel: () => clearTimeout(timeout),
        keepAlive: (keepsAlive) => void (keepsAlive ? timeout.ref() : timeout.unref()),
      }
    },
  },
}
