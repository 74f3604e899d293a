// An open loop that runs until it is stopped, and counts its operations in a tally.
import { OpenLoop, type Pace } from './open-loop.ts'
import { type Operation, Tally } from './tally.ts'

export const evenPace = (perSecond: number): Pace => ({
  nextGapMs: () => 1_000 / perSecond,
  tickMs: 2,
  inFlightMax: 16_384,
})

export class PacedLoad {
  readonly #loop: OpenLoop<Operation, Awaited<ReturnType<Operation>>>
  #tally = new Tally()

  constructor(operation: Operation, pace: Pace) {
    this.#loop = new OpenLoop(pace, {
      next: () => operation,
      send: (operate) => operate(),
      completed: (latencyMs, outcome) => this.#tally.record(outcome, latencyMs),
      failed: (_error, _operation, latencyMs) => this.#tally.record('failed', latencyMs),
      dropped: () => this.#tally.drop(),
    })
  }

  /** The operations that have ended since the last `takeTally`. */
  get tally(): Tally {
    return this.#tally
  }

  /** Returns the tally, and begins a new one. */
  takeTally(): Tally {
    const tally = this.#tally
    this.#tally = new Tally()
    return tally
  }

  /** Resolves when the last operation has ended. */
  stop(): Promise<void> {
    this.#loop.stop()
    return this.#loop.ended
  }
}
