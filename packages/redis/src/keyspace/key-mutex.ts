// Serializes updates to the same key. If they ran concurrently, they would conflict in the cluster and all but one would have to retry.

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
