// Limits how many of a shard's reads use the store at once. The others wait here, because the store cannot take back a request.
import { ReadBacklog, type WaitingRead } from './read-backlog.ts'

/**
 * Reads that fetch few rows each need this many fetches in flight to keep the store's threads busy between two turns. Further fetches for
 * reads wait; those for writes pass them.
 */
export const FETCHED_ROWS_MAX = 1_024
/** Four fetches of any size may run together, one for each thread in libuv's default pool. */
export const fetchWeightOf = (rows: number): number => Math.min(rows, FETCHED_ROWS_MAX / 4)

export interface LimitedRead extends WaitingRead {
  readonly weight: number
  /** Starts the read, which must call `release` once. */
  readonly start: (release: () => void) => void
}

export class ReadLimiter {
  readonly #waiting = new ReadBacklog<LimitedRead>()
  /** Invariant: between calls, it is positive only if no read waits. */
  #free: number
  #isDraining = false

  /** Reads start while the running ones weigh less than `capacity`. */
  constructor(capacity: number) {
    this.#free = capacity
  }

  /** Number of waiting reads. */
  get count(): number {
    return this.#waiting.count
  }

  /** Starts or refuses the read, now or later. Connections take turns. */
  add(read: LimitedRead): void {
    this.#waiting.add(read.waiter?.connection, read)
    this.#drain()
  }

  /** Starts reads in a loop rather than recursively, because thousands of reads that complete synchronously would overflow the stack. */
  #drain(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    while (this.#free > 0) {
      const next = this.#waiting.take()
      if (next === null) break
      this.#waiting.rotate()
      this.#free -= next.weight
      next.start(() => {
        this.#free += next.weight
        this.#drain()
      })
    }
    this.#isDraining = false
  }
}
