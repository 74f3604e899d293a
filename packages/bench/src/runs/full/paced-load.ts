// A load that starts operations at a fixed rate. It does not wait for earlier operations, so a stall shows in the p99 at its full length.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Operation, Tally } from './loads.ts'

const TICK_MS = 2
/** An operation that is due while this many are in flight counts as failed. Otherwise slow servers would exhaust the client's memory. */
const IN_FLIGHT_MAX = 16_384

export class PacedLoad {
  readonly #operation: Operation
  readonly #inFlight = new Set<Promise<void>>()
  readonly #stopping = new AbortController()
  readonly #running: Promise<void>
  #tally = new Tally()

  constructor(operation: Operation, perSecond: number) {
    this.#operation = operation
    this.#running = this.#run(perSecond)
  }

  /** Returns the operations that have ended since the last call. */
  takeTally(): Tally {
    const tally = this.#tally
    this.#tally = new Tally()
    return tally
  }

  /** Resolves when the last operation has ended. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#running
    await Promise.all(this.#inFlight)
  }

  async #run(perSecond: number): Promise<void> {
    const startedAtMs = performance.now()
    for (let started = 0; !this.#stopping.signal.aborted; await sleep(TICK_MS)) {
      const due = ((performance.now() - startedAtMs) * perSecond) / 1_000
      for (; started < due; started += 1) this.#startOperation()
    }
  }

  #startOperation(): void {
    if (this.#inFlight.size >= IN_FLIGHT_MAX) {
      this.#tally.counts.failed += 1
      return
    }
    const startedAtMs = performance.now()
    const ended = this.#operation()
      .catch(() => 'failed' as const)
      .then((outcome) => {
        this.#tally.record(outcome, performance.now() - startedAtMs)
        this.#inFlight.delete(ended)
      })
    this.#inFlight.add(ended)
  }
}
