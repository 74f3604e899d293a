// Handles Ctrl-C, SIGTERM and a closed terminal for commands that run until they are stopped.

/** Signals within this interval are treated as one, because under npm a single Ctrl-C arrives twice, 3 ms apart. */
const repeatMs = 1000

export interface StopHandlers {
  /** Called on the first signal, to stop gracefully. */
  readonly stop: (signal: NodeJS.Signals) => void
  /** Called on another Ctrl-C at least a second later, to exit immediately. */
  readonly force: () => void
  /** Called on another SIGTERM at least a second later, to stop gracefully but without waiting for other nodes. */
  readonly fastStop?: () => void
  /**
   * Called on SIGHUP, which is sent when a terminal closes. If this handler is omitted, SIGHUP stops the command gracefully like SIGTERM.
   */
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

/** `earlier` is aborted if a signal has arrived while the command was loading. */
export function onStopSignals(earlier: AbortSignal, handlers: StopHandlers): void {
  const handle = stopSignals(handlers, () => performance.now())
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, handle)
  process.on('SIGHUP', handlers.onHangup ?? handle)
  if (earlier.aborted) queueMicrotask(() => handle('SIGTERM'))
}
