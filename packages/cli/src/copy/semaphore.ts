// Bounds the total weight of concurrent tasks, such as the bytes that they hold in memory.

export class Semaphore {
  readonly #weightMax: number
  /** At most `#weightMax`, unless a single task is heavier. */
  #weight = 0
  readonly #waiting: { readonly weight: number; readonly start: () => void }[] = []

  constructor(weightMax: number) {
    this.#weightMax = weightMax
  }

  /** Runs the task once its weight fits. Tasks start in order, so that light ones cannot starve a heavy one. */
  async run<Result>(weight: number, task: () => Promise<Result>): Promise<Result> {
    await new Promise<void>((start) => {
      this.#waiting.push({ weight, start })
      this.#startWaiting()
    })
    try {
      return await task()
    } finally {
      this.#weight -= weight
      this.#startWaiting()
    }
  }

  #startWaiting(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (this.#weight > 0 && this.#weight + next.weight > this.#weightMax) return
      this.#weight += next.weight
      this.#waiting.shift()
      next.start()
    }
  }
}
