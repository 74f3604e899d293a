// Limits the number of concurrent reads. Excess reads wait in FIFO order.

export class ReadSemaphore {
  readonly #inFlightMax: number
  #free: number
  readonly #waiting: (() => void)[] = []

  constructor(inFlightMax: number) {
    this.#inFlightMax = inFlightMax
    this.#free = inFlightMax
  }

  async run<Result>(read: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free -= 1
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    try {
      return await read()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free += 1
      else next()
    }
  }

  /** Runs `work` while no read is in flight. Calls must not overlap, because each would wait for the permits that the other holds. */
  runAlone(work: () => Promise<void>): Promise<void> {
    const acquire = (permits: number): Promise<void> =>
      permits === 0 ? work() : this.run(() => acquire(permits - 1))
    return acquire(this.#inFlightMax)
  }
}
