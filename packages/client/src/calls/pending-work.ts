// Counts a client's unfinished work, in the foreground and the background, for `settled` and `close`.
//
// A process that serves overlapping requests is never idle, so `settled` cannot wait for idleness as `close` does. It waits for counters of
// the earlier work, which cost an operation no promise. It does not know the calls that an application or adapter makes later, such as the
// remaining chunks of a large page that Next.js no longer waits for. Losing these causes a miss.
import assert from 'node:assert/strict'

/** The work that began between two calls of `settled`, and the work that follows from it. A counter costs an operation no allocation. */
export interface Generation {
  count: number
  /** Null until `settled` waits for this generation. */
  ended: (() => void) | null
}

export class PendingWork {
  /** Called whenever some work has ended. */
  onEnd: (() => void) | null = null
  #count = 0
  #current: Generation = { count: 0, ended: null }
  /** Resolves when all generations before the current one have ended. */
  #earlier: Promise<void> = Promise.resolve()

  get isIdle(): boolean {
    return this.#count === 0
  }

  /** Must be paired with `end`. Work that follows from other work names that `cause`, so that a `settled` in between waits for both. */
  begin(cause?: Generation): Generation {
    const generation = cause !== undefined && cause.count > 0 ? cause : this.#current
    generation.count += 1
    this.#count += 1
    return generation
  }

  end(generation: Generation): void {
    assert(generation.count > 0, 'work has ended twice')
    generation.count -= 1
    this.#count -= 1
    if (generation.count === 0) generation.ended?.()
    this.onEnd?.()
  }

  /** Counts the work until it settles, and settles as it does. */
  async track<T>(work: Promise<T>, cause?: Generation): Promise<T> {
    const generation = this.begin(cause)
    try {
      return await work
    } finally {
      this.end(generation)
    }
  }

  /** Resolves when the work so far has ended. Later work is not awaited, because a busy client is never idle. */
  settled(): Promise<void> {
    const generation = this.#current
    if (generation.count === 0) return this.#earlier
    this.#current = { count: 0, ended: null }
    const ended = new Promise<void>((resolve) => void (generation.ended = resolve))
    return (this.#earlier = this.#earlier.then(() => ended))
  }
}
