// Uses one timer for all locks with the same `ttl`, so that their renewals are batched into one frame per node.
import type { Timer, Timers } from '@quorate/runtime'

interface RenewalGroup {
  readonly renewers: Set<() => void>
  timer: Timer | null
}

export class RenewalScheduler {
  readonly #timers: Timers
  /** Keyed by renewal interval in ms. */
  readonly #groups = new Map<number, RenewalGroup>()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Calls `renew` at least every `everyMs`, until the returned function is called. */
  add(everyMs: number, renew: () => void): () => void {
    const group = this.#groups.get(everyMs) ?? { renewers: new Set(), timer: null }
    if (group.timer === null) this.#arm(group, everyMs)
    this.#groups.set(everyMs, group)
    group.renewers.add(renew)
    return () => {
      if (!group.renewers.delete(renew) || group.renewers.size > 0) return
      group.timer?.cancel()
      this.#groups.delete(everyMs)
    }
  }

  #arm(group: RenewalGroup, everyMs: number): void {
    group.timer = this.#timers.after(everyMs, () => {
      this.#arm(group, everyMs)
      for (const renew of group.renewers) renew()
    })
  }
}
