// Remembers when this process learned of each moment, because Next.js reveals only afterwards when a load began.
import type { Moment } from '@quorate/client'

/** The number of moments to remember. If more invalidations than this happen during a load, its result is not stored. */
const MOMENTS_MAX = 10_000

/** Reads the clock of Next.js's timestamps, which never goes back. */
export const nowMs = (): number => performance.timeOrigin + performance.now()

export class MomentLog {
  /** Invariant: both fields ascend. */
  readonly #records: { readonly moment: Moment; readonly learnedAtMs: number }[] = []

  get latest(): Moment | undefined {
    return this.#records.at(-1)?.moment
  }

  add(moment: Moment): void {
    if (moment <= (this.latest ?? '')) return
    if (this.#records.push({ moment, learnedAtMs: nowMs() }) > MOMENTS_MAX) this.#records.shift()
  }

  /** Returns the latest moment that was known at the time. It may have been outdated by then, which can only cause a miss. */
  knownAt(timeMs: number): Moment | undefined {
    return this.#records.findLast(({ learnedAtMs }) => learnedAtMs <= timeMs)?.moment
  }
}
