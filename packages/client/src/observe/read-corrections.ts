// Tells the cluster where its count of hits differs from what the application got (`protocol/src/values/read-outcome.ts`).
import type { ReadCorrection, ReadOutcome } from '@quorate/protocol'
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

  /** Replaces what a node or the near cache has counted for one read. Only a read that has found a value can be a hit. */
  recount(counted: ReadOutcome, actual: ReadOutcome): void {
    if (counted === actual) return
    if (counted === 'hit') this.#falseHits += 1
    if (counted === 'miss') this.#falseMisses += 1
    if (actual === 'miss') this.#unseenMisses += 1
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
