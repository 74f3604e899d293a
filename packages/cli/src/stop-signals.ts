// Handles Ctrl-C, SIGTERM and a closed terminal for commands that run until they are stopped.

/** Through npm one Ctrl-C arrives twice, 3 ms apart, so a signal that follows sooner than this is the same one. */
const repeatMs = 1000

export interface StopHandlers {
  /** Called at the first signal: end in order. */
  readonly stop: (signal: NodeJS.Signals) => void
  /** Called at a further Ctrl-C, at least a second later: end now. */
  readonly force: () => void
  /** Called at a further SIGTERM, at least a second later: end in order, but wait for nobody. */
  readonly fastStop?: () => void
  /** Called at SIGHUP, which comes when a terminal is closed. Without it SIGHUP ends the command in order, as SIGTERM does. */
  readonly onHangup?: () => void
}

/** Returns a function that handles each signal; `nowMs` is a monotonic clock. */
export function stopSignals(
  { stop, force, fastStop }: StopHandlers,
  nowMs: () => number,
): (signal: NodeJS.Signals) => void {
  let first: number | null = null
  return (signal) => {
    if (first === null) {
      first = nowMs()
      stop(signal)
    } else if (nowMs() - first >= repeatMs) {
      if (signal === 'SIGINT') force()
      else fastStop?.()
    }
  }
}

export function onStopSignals(handlers: StopHandlers): void {
  const handle = stopSignals(handlers, () => performance.now())
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, handle)
  process.on('SIGHUP', handlers.onHangup ?? handle)
}
