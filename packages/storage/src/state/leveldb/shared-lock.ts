// The lock under which LevelDB is reopened. It has many shared holders, or one exclusive holder that gives up after a timeout.
import assert from 'node:assert/strict'
import { clearTimeout, setTimeout } from 'node:timers'

export class SharedLock {
  readonly #holders = new Set<Promise<unknown>>()
  /** Starts the shared work that has had to wait. Null unless the exclusive lock is held or requested. */
  #waiting: (() => void)[] | null = null

  /** Calls `work` synchronously if it need not wait, and otherwise before `tryExclusive` settles. `work` may reject, but must not throw. */
  shared<Result>(work: () => Promise<Result>): Promise<Result> {
    const waiting = this.#waiting
    if (waiting !== null) return new Promise((resolve) => void waiting.push(() => resolve(this.shared(work))))
    const held: Promise<Result> = work().finally(() => this.#holders.delete(held))
    this.#holders.add(held)
    return held
  }

  /** Runs `work` alone, unless a shared holder keeps the lock for longer than `timeoutMs`. */
  async tryExclusive(timeoutMs: number, work: () => Promise<void>): Promise<void> {
    assert(this.#waiting === null, 'the exclusive lock is already requested')
    const waiting: (() => void)[] = []
    this.#waiting = waiting
    try {
      if (await this.holdersLeaveWithin(timeoutMs)) await work()
    } finally {
      this.#waiting = null
      for (const start of waiting) start()
    }
  }

  /** Waits for the present holders, without keeping new ones out. */
  holdersLeaveWithin(timeoutMs: number): Promise<boolean> {
    return settleWithin(this.#holders, timeoutMs)
  }
}

/** Returns false if one of the promises is still pending after `timeoutMs`. */
export function settleWithin(promises: Iterable<Promise<unknown>>, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(false), timeoutMs)
    void Promise.allSettled(promises).then(() => {
      clearTimeout(timer)
      return resolve(true)
    })
  })
}
