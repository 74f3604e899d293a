// Limits how long requests wait for the cluster. A page can make many reads in turn, so a timeout for each read would not be enough.

/**
 * The timeout is counted in timer ticks, so a render that blocks the event loop uses up only one tick. Otherwise a busy process would treat
 * the cluster as slow, bypass the cache, and render even more.
 */
const TICKS_PER_TIMEOUT = 10

/** Both methods resolve with undefined if the operation fails or is late, or at once while the breaker is open. */
export class CacheCircuitBreaker {
  readonly #timeoutMs: number
  readonly #onOpen: () => void
  /** True from a late read until the next successful one. Reads still run meanwhile, and so serve as probes. */
  #isOpen = false

  constructor(timeoutMs: number, onOpen: () => void) {
    this.#timeoutMs = timeoutMs
    this.#onOpen = onOpen
  }

  read<T>(operation: Promise<T>): Promise<T | undefined> {
    const close = (result: T): T => {
      this.#isOpen = false
      return result
    }
    return this.#wait(operation.then(close), () => {
      if (!this.#isOpen) this.#onOpen()
      this.#isOpen = true
    })
  }

  /** Waits for a write. A timeout does not open the breaker, because the value may simply be large. */
  write(operation: Promise<void>): Promise<void> {
    return this.#wait(operation)
  }

  #wait<T>(operation: Promise<T>, onLate?: () => void): Promise<T | undefined> {
    const settled = operation.catch(() => undefined)
    if (this.#isOpen) return Promise.resolve(undefined)
    let timer: NodeJS.Timeout
    const late = new Promise<undefined>((resolve) => {
      let ticks = 0
      timer = setInterval(() => {
        if (++ticks < TICKS_PER_TIMEOUT) return
        onLate?.()
        resolve(undefined)
      }, this.#timeoutMs / TICKS_PER_TIMEOUT)
    })
    return Promise.race([settled, late]).finally(() => clearInterval(timer))
  }
}
