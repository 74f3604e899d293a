// Buffers events while a fault is active, and then releases them in order.
import type { Timers } from '@quorate/runtime'

export class Valve {
  /** How many events have had to wait. */
  delayed = 0
  readonly #timers: Timers
  readonly #waiting: (() => void)[] = []
  /** The number of active faults that keep the valve shut. */
  #shuts = 0
  #isDraining = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get isShut(): boolean {
    return this.#shuts > 0
  }

  /** Whether an event would pass at once. */
  get isClear(): boolean {
    return !this.isShut && this.#waiting.length === 0
  }

  pass(event: () => void): void {
    if (this.isClear) return event()
    this.delayed += 1
    this.#waiting.push(event)
  }

  shut(): void {
    this.#shuts += 1
  }

  /** Undoes one `shut`. Buffered events are released asynchronously, never during this call. */
  open(): void {
    this.#shuts -= 1
    this.#drain()
  }

  /** Releases one event per turn of the event loop, so that each event's promise callbacks run before the next event. */
  #drain(): void {
    if (this.#isDraining || this.isShut || this.#waiting.length === 0) return
    this.#isDraining = true
    this.#timers.endOfTurn(() => {
      this.#isDraining = false
      if (!this.isShut) this.#waiting.shift()?.()
      this.#drain()
    })
  }
}
