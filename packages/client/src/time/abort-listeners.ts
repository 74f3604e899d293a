// Adds one listener to each signal, however many operations it ends: at the eleventh listener Node warns of a leak.
interface Listener {
  /** The callbacks of the operations that the signal ends. */
  readonly callbacks: Set<() => void>
  readonly abort: () => void
}

const listeners = new WeakMap<AbortSignal, Listener>()

/** Calls `heard` when the signal is aborted, unless the returned function was called before. */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const { callbacks: all, abort } = listeners.get(signal) ?? listen(signal)
  all.add(callback)
  return () => {
    if (!all.delete(callback) || all.size > 0) return
    listeners.delete(signal)
    signal.removeEventListener('abort', abort)
  }
}

function listen(signal: AbortSignal): Listener {
  const all = new Set<() => void>()
  const abort = (): void => {
    for (const callback of all) callback()
  }
  const listener = { callbacks: all, abort }
  listeners.set(signal, listener)
  signal.addEventListener('abort', abort, { once: true })
  return listener
}
