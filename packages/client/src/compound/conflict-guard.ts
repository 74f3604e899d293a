// Refuses a write with which the function of a transaction or an update would conflict with itself (docs/guide/transactions.md,
// "Conflicts"). The function would start over until its timeout, and repeat that write each time.
import { AsyncLocalStorage } from 'node:async_hooks'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { keyBytes, keyName } from '../api/key.ts'
import type { Key } from '../api/options.ts'

const storage = new AsyncLocalStorage<ConflictGuard>()

/** The guards of all clients that have not ended. Without any, a write pays for one comparison. */
let open = 0

const hints = {
  transaction: 'write the key through tx, for example with tx.set or tx.incr, or after the transaction',
  update: 'return the new value from the function',
} as const

/**
 * Lasts for all runs of one call, because a timer of a discarded run could otherwise make the next run fail, whose timer would do the same.
 * Work that the function has started may write the keys once the call has ended.
 */
export class ConflictGuard {
  readonly #client: object
  readonly #call: keyof typeof hints
  /** The guard of the function that has made this call, if any. */
  #outer = storage.getStore()
  /** Whether the latest run has read the key. Null while no write can make that run fail. */
  #hasRead: ((name: string) => boolean) | null = null
  #hasEnded = false

  /** Must be paired with `end`. */
  constructor(client: object, call: keyof typeof hints) {
    this.#client = client
    this.#call = call
    open += 1
  }

  /** Whether the caller may run in a function that has a guard. */
  static get applies(): boolean {
    return open > 0 && storage.getStore() !== undefined
  }

  /** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, if the caller runs in a function that has read the key through this client. */
  static checkWrite(client: object, key: Key): void {
    if (!ConflictGuard.applies) return
    const name = keyName(keyBytes(key))
    for (let guard = storage.getStore(); guard !== undefined; guard = guard.#outer)
      if (guard.#client === client && guard.#hasRead?.(name) === true)
        throw argumentInvalid(
          `the function of ${guard.#call} has read this key, and would start over after each such write`,
          hints[guard.#call],
        )
  }

  /** Calls the user's function for one run. */
  run<T>(hasRead: (name: string) => boolean, fn: () => T): T {
    this.#hasRead = hasRead
    return storage.run(this, fn)
  }

  /** Allows all writes until the next run. The client applies a key's writes in their order, so none can overtake the commit. */
  committing(): void {
    this.#hasRead = null
  }

  end(): void {
    this.#hasRead = null
    this.#hasEnded = true
    // A function that schedules its own next call would otherwise retain all earlier guards.
    while (this.#outer !== undefined && this.#outer.#hasEnded) this.#outer = this.#outer.#outer
    open -= 1
  }
}
