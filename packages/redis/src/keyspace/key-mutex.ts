// Lets changes of the same key wait for each other: on the way to the cluster they would only meet, and all but one begin again.

export class KeyMutex {
  readonly #last = new Map<string, Promise<unknown>>()

  async runExclusive<Result>(key: Buffer, change: () => Promise<Result>): Promise<Result> {
    const name = key.toString('latin1')
    const before = this.#last.get(name)
    const own = before === undefined ? change() : before.then(change, change)
    this.#last.set(name, own)
    try {
      return await own
    } finally {
      if (this.#last.get(name) === own) this.#last.delete(name)
    }
  }
}
