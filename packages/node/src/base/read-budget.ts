// Spreads the large reads of all shards over turns of the event loop (docs/internals/node.md, "A turn").
import { slotOf } from '@quorate/protocol'
import type { Timers } from '@quorate/runtime'

/** Reading and encoding this many keys takes about 5 ms, and 25 ms before V8 has optimized the code. */
export const KEYS_PER_TURN = 3_000
const LARGE_READ_KEYS = 128

/**
 * Returns true if the read counts against the budget. A read within one slot does not, because the Redis port paces such reads itself, and
 * sends several together only if they must show one moment.
 */
export function isLargeRead(keys: readonly Uint8Array[]): boolean {
  if (keys.length < LARGE_READ_KEYS) return false
  let slot: number | undefined
  return keys.some((key) => slotOf(key) !== (slot ??= slotOf(key)))
}

export class ReadBudget {
  readonly #timers: Pick<Timers, 'endOfTurn'>
  /** Invariant: empty unless the budget is used up. */
  readonly #waiting: { readonly keys: number; readonly resolve: () => void }[] = []
  /** Invariant: a renewal is scheduled while this is above 0. */
  #usedKeys = 0

  constructor(timers: Pick<Timers, 'endOfTurn'>) {
    this.#timers = timers
  }

  /** The number of waiting reads. */
  get count(): number {
    return this.#waiting.length
  }

  /** Returns false if this turn's budget is used up. */
  tryTake(keys: number): boolean {
    if (this.#usedKeys >= KEYS_PER_TURN) return false
    if (this.#usedKeys === 0) this.#timers.endOfTurn(this.#renew)
    this.#usedKeys += keys
    return true
  }

  /** Resolves in the first turn that has room, in the order of the calls. */
  take(keys: number): Promise<void> {
    return this.tryTake(keys)
      ? Promise.resolve()
      : new Promise((resolve) => this.#waiting.push({ keys, resolve }))
  }

  readonly #renew = (): void => {
    this.#usedKeys = 0
    while (this.#waiting[0] !== undefined && this.tryTake(this.#waiting[0].keys))
      this.#waiting.shift()?.resolve()
  }
}
