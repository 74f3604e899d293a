// Delays events by a time that may change, and keeps their order as a stream does.
import type { Timers } from '@quorate/runtime'

export class DelayLine {
  /** The delay of events that enter from now on, in ms. */
  delayMs = 0
  /** How many events have had to wait. */
  delayed = 0
  readonly #timers: Timers
  readonly #waiting: { readonly event: () => void; isDue: boolean }[] = []

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Whether an event would pass at once. */
  get isClear(): boolean {
    return this.delayMs === 0 && this.#waiting.length === 0
  }

  pass(event: () => void): void {
    if (this.isClear) return event()
    const waiting = { event, isDue: false }
    this.delayed += 1
    this.#waiting.push(waiting)
    this.#timers.after(this.delayMs, () => {
      waiting.isDue = true
      while (this.#waiting[0]?.isDue === true) this.#waiting.shift()?.event()
    })
  }
}
