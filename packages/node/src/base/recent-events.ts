// Counts how often something has happened in the last ten minutes, for `quorate doctor`.
import type { RecentCount } from '../status.ts'

/** The status reports events for ten minutes. All kinds share this time, because one may explain another. */
export const RECENT_MS = 600_000
/** Bounds the memory. A higher count would not change the diagnosis. */
const EVENTS_MAX = 100

export class RecentEventCounter {
  /** Monotonic times in ms, oldest first. */
  readonly #times: number[] = []

  record(now: number): void {
    this.#times.push(now)
    if (this.#times.length > EVENTS_MAX) this.#times.shift()
  }

  /** `at` is monotonic time in ms. */
  hasHappenedSince(at: number): boolean {
    return (this.#times.at(-1) ?? -Infinity) > at
  }

  /** Returns null if no event is recent. */
  count(now: number): RecentCount | null {
    const recent = this.#times.filter((at) => now - at < RECENT_MS)
    const lastAt = recent.at(-1)
    return lastAt === undefined ? null : { count: recent.length, lastMsAgo: Math.round(now - lastAt) }
  }
}
