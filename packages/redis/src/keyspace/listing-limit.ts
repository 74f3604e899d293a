// Refuses new KEYS commands once running ones fail from overload (docs/internals/backpressure.md, "Late requests").
import { QuorateError } from '@quorate/client'

/** This many listings keep the shards busy, and may always run. */
const RUNNING_MIN = 16
/** Each success raises the limit by this much, so that it does not outlast the overload. */
const GROWTH = 1 / 8

/** A listing fails with any of its pages, which wastes all its other pages. A refusal at its start wastes none. */
export class ListingLimit {
  #running = 0
  /** Infinity unless a listing has failed since the last time that none ran. */
  #runningMax: number = Infinity

  async run<T>(list: () => Promise<T>): Promise<T> {
    if (this.#running >= this.#runningMax)
      throw new QuorateError('OVERLOADED', 'not-done', 'more KEYS commands run than the shards can serve')
    this.#running += 1
    try {
      const result = await list()
      this.#runningMax += GROWTH
      return result
    } catch (error) {
      if (isOverload(error) && this.#running > RUNNING_MIN)
        this.#runningMax = Math.max(RUNNING_MIN, Math.min(this.#runningMax, this.#running / 2))
      throw error
    } finally {
      this.#running -= 1
      if (this.#running === 0) this.#runningMax = Infinity
    }
  }
}

const isOverload = (error: unknown): boolean =>
  error instanceof QuorateError && (error.code === 'OVERLOADED' || error.code === 'TIMEOUT')
