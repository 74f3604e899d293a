// Handles the signals of a command that still has work to do after the first Ctrl-C or SIGTERM.
import { setMaxListeners } from 'node:events'
import { onStopSignals } from '@quorate/server'

/** The first signal aborts `first`, and the second one the result. */
export function secondSignal(first: AbortController): AbortSignal {
  const second = new AbortController()
  setMaxListeners(0, second.signal)
  const abort = (): void => second.abort()
  onStopSignals(first.signal, { stop: () => first.abort(), force: abort, fastStop: abort })
  return second.signal
}
