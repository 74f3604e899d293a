// Sleeps and timeouts for long-running asynchronous work. When the node stops, they all resolve immediately and their timers are cancelled.
import type { Timers } from '@quorate/runtime'

export class CancellableTimeouts {
  readonly #timers: Pick<Timers, 'after'>
  readonly #open = new Set<() => void>()
  #closed = false

  constructor(timers: Pick<Timers, 'after'>) {
    this.#timers = timers
  }

  /** True once the node stops. */
  get isClosed(): boolean {
    return this.#closed
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#start(ms, resolve)
    })
  }

  /** Resolves with the result, or with null once `ms` have passed. */
  withTimeout<Result>(ms: number, result: Promise<Result | null>): Promise<Result | null> {
    return new Promise((resolve, reject) => {
      const end = this.#start(ms, () => resolve(null))
      result.then((value) => {
        resolve(value)
        end()
      }, reject)
    })
  }

  close(): void {
    this.#closed = true
    for (const end of this.#open) end()
  }

  /** Calls `ended` once, after `ms` or when the returned function is called. */
  #start(ms: number, ended: () => void): () => void {
    const end = (): void => {
      if (!this.#open.delete(end)) return
      timer.cancel()
      ended()
    }
    const timer = this.#timers.after(this.#closed ? 0 : ms, end)
    this.#open.add(end)
    return end
  }
}
