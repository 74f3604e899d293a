// The waits of `settled` and `close`, for a client's work and for the retries of its failed invalidations and removals.
import type { Duration } from './api/duration.ts'
import { checkedTimeout } from './api/options.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import { waitUntilIdle } from './dispatch/wait-until-idle.ts'
import { CLOSE_STEP_MS } from './limits.ts'

/** Resolves when the work so far has ended. Retries never give up, so the wait for them ends after one `timeoutMs`. */
export async function settled({ work, retries, removals, timeoutMs }: QuorateCacheOptions): Promise<void> {
  const invalidations = retries.loops
  await work.settled()
  // A `del` has no loop until it has failed.
  await Promise.all([...invalidations, ...removals.loops].map((loop) => loop.ended(timeoutMs)))
}

/**
 * Starts the wait with which `close` begins. Returns null if there is none, so that the client is closed when the call returns.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function beforeClose(
  { work, retries, removals, runtime, timeoutMs }: QuorateCacheOptions,
  timeout: Duration | undefined,
): Promise<unknown> | null {
  const maxMs = timeout === undefined ? null : checkedTimeout(timeout, timeoutMs)
  const loops = [...retries.loops, ...removals.loops].filter(({ isActive }) => isActive)
  for (const loop of loops) loop.retryNow()
  if (maxMs !== null) return waitUntilIdle([work, retries, removals], runtime.timers, maxMs)
  return loops.length === 0 ? null : Promise.all(loops.map((loop) => loop.ended(CLOSE_STEP_MS)))
}
