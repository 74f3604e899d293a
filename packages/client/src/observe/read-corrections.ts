// Tells the cluster where its count of hits differs from what the application saw (docs/operations/monitoring.md, "The four numbers"). A
// node cannot know that an entry was invalidated, or that one `getOrSet` has read its key several times.
import type { ReadCorrection } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { READ_CORRECTIONS_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

export class ReadCorrections {
  readonly #timers: ClientRuntime['timers']
  readonly #send: (correction: ReadCorrection) => void
  #falseHits = 0
  #falseMisses = 0
  #unseenMisses = 0
  /** Invariant: set exactly while an open client has something to report, so that other clients pay nothing. */
  #timer: Timer | null = null
  #isClosed = false

  constructor(timers: ClientRuntime['timers'], send: (correction: ReadCorrection) => void) {
    this.#timers = timers
    this.#send = send
  }

  /** Takes back a read that a node or the near cache has counted as a hit. */
  falseHit(): void {
    this.#falseHits += 1
    this.#reportLater()
  }

  /** Adds a miss of the application that no node has counted, because the key had an entry. */
  unseenMiss(): void {
    this.#unseenMisses += 1
    this.#reportLater()
  }

  /** Takes back a miss that a node has counted for the second time. */
  falseMiss(): void {
    this.#falseMisses += 1
    this.#reportLater()
  }

  close(): void {
    this.#isClosed = true
    if (this.#timer !== null) this.#report()
  }

  #reportLater(): void {
    if (!this.#isClosed) this.#timer ??= this.#timers.after(READ_CORRECTIONS_MS, () => this.#report())
  }

  #report(): void {
    this.#timer?.cancel()
    this.#timer = null
    this.#send({
      falseHits: this.#falseHits,
      falseMisses: this.#falseMisses,
      unseenMisses: this.#unseenMisses,
    })
    this.#falseHits = 0
    this.#falseMisses = 0
    this.#unseenMisses = 0
  }
}
