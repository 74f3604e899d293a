// Bounds the total weight of concurrent tasks, such as their number, or the bytes that they hold in memory.

export class Semaphore {
  readonly #weightMax: number
  /** At most `#weightMax`, unless a single task is heavier. */
  #weight = 0
  /** In the order of arrival. Invariant: the first task does not fit. */
  readonly #waiting: { readonly weight: number; readonly start: () => void }[] = []

  constructor(weightMax: number) {
    this.#weightMax = weightMax
  }

  /**
   * Runs the task once its weight fits, and before this method returns if it fits at once. Tasks start in order, so that light ones cannot
   * starve a heavy one. A task of the maximum weight or more runs alone.
   */
  async run<Result>(task: () => Promise<Result>, weight: number = 1): Promise<Result> {
    if (this.#waiting.length === 0 && this.#fits(weight)) this.#weight += weight
    else await new Promise<void>((start) => this.#waiting.push({ weight, start }))
    try {
      return await task()
    } finally {
      this.#weight -= weight
      this.#startWaiting()
    }
  }

  #fits(weight: number): boolean {
    return this.#weight === 0 || this.#weight + weight <= this.#weightMax
  }

  #startWaiting(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (!this.#fits(next.weight)) return
      this.#weight += next.weight
      this.#waiting.shift()
      next.start()
    }
  }
}
