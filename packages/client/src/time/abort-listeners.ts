// Adds a single listener per abort signal, however many operations use the signal, because Node warns of a leak at eleven listeners.
interface Listener {
  /** The abort callbacks of the operations that use the signal. */
  readonly callbacks: Set<() => void>
  readonly abort: () => void
}

const listeners = new WeakMap<AbortSignal, Listener>()

/** Calls `callback` when the signal aborts. Returns a function that unsubscribes. */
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
