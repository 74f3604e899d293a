// One timer for all locks with the same `ttl`, so that their renewals leave in one frame for each node.
import type { Timer, Timers } from '@quorate/runtime'

interface Beat {
  readonly renewers: Set<() => void>
  timer: Timer | null
}

export class Renewals {
  readonly #timers: Timers
  /** By the time between two renewals. */
  readonly #beats = new Map<number, Beat>()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Calls `renew` at least every `everyMs`, until the returned function is called. */
  add(everyMs: number, renew: () => void): () => void {
    const beat = this.#beats.get(everyMs) ?? { renewers: new Set(), timer: null }
    if (beat.timer === null) this.#arm(beat, everyMs)
    this.#beats.set(everyMs, beat)
    beat.renewers.add(renew)
    return () => {
      if (!beat.renewers.delete(renew) || beat.renewers.size > 0) return
      beat.timer?.cancel()
      this.#beats.delete(everyMs)
    }
  }

  #arm(beat: Beat, everyMs: number): void {
    beat.timer = this.#timers.after(everyMs, () => {
      this.#arm(beat, everyMs)
      for (const renew of beat.renewers) renew()
    })
  }
}
