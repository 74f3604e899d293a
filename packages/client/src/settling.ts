// The wait of `settled`, for a client's work and for the retries of its failed invalidations and removals.
import type { QuorateCacheOptions } from './cache-options.ts'

/** Resolves when the work so far has ended. Retries never give up, so the wait for them ends after one `timeoutMs`. */
export async function settled({ work, retries, removals, timeoutMs }: QuorateCacheOptions): Promise<void> {
  const invalidations = retries.loops
  await work.settled()
  // A `del` has no loop until it has failed.
  await Promise.all([...invalidations, ...removals.loops].map((loop) => loop.ended(timeoutMs)))
}
