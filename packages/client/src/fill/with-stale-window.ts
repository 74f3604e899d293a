// Makes the writes of one `getOrSet` store its stale window with the value.
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { ClientRuntime } from '../runtime.ts'
import { STALE_WINDOW, type StaleWindowOption } from '../values/stale-window.ts'

/** Wraps the handle of one call, whose writes have a `ttl` that includes `staleMs`. The call reads its key before it writes. */
export function withStaleWindow<V>(
  access: KeyHandle<V>,
  staleMs: number,
  clock: ClientRuntime['clock'],
): KeyHandle<V> {
  // The log clock minus the monotonic clock. It is measured when an answer has arrived, so the estimate of the log clock is never ahead.
  let offsetMs = -Infinity
  const measure = (seen: KeyState<V>): KeyState<V> => {
    offsetMs = Math.max(offsetMs, seen.t - clock.monotonicMs())
    return seen
  }
  const windowMs = Math.floor(staleMs)
  return {
    ...access,
    read: (options) => access.read(options).then(measure),
    replace: (seen, value, options) => {
      const freshUntil = Math.max(
        1,
        Math.floor(offsetMs + clock.monotonicMs() + (options.ttl ?? 0) - windowMs),
      )
      const window: StaleWindowOption = { [STALE_WINDOW]: { freshUntil, windowMs } }
      return access.replace(seen, value, { ...options, ...window })
    },
  }
}
