// Throttles a stream of entries to a byte rate.
import type { CopiedEntry } from '@quorate/protocol'
import { sizeOf } from './format.ts'

/** Smaller entries are charged as if they had this size, because they cost a node about as much work. */
export const ENTRY_BYTES_MIN = 1_000
/** The burst allowance of two pages, which keeps a late timer from reducing throughput. */
const BURST_BYTES = 524_288
const WAIT_MS_MIN = 10

/** Returns the bytes that the limiter charges for an entry of this size. */
export const chargeOf = (bytes: number): number => Math.max(bytes, ENTRY_BYTES_MIN)

export class EntryRateLimiter {
  readonly #bytesPerMs: number
  readonly #now: () => number
  readonly #isLifted: () => boolean
  /** The time at which all bytes consumed so far would have been sent at the configured rate. */
  #nextFreeAt: number

  /** A `bytesPerSecond` of 0 means no limit. `now` returns the time in ms. Nothing is charged while `isLifted` returns true. */
  constructor(bytesPerSecond: number, now: () => number, isLifted: () => boolean = () => false) {
    this.#bytesPerMs = bytesPerSecond / 1_000
    this.#now = now
    this.#isLifted = isLifted
    this.#nextFreeAt = now()
  }

  /** Charges for the given entries, and returns how long to wait before sending more, in ms. */
  consume(entries: readonly CopiedEntry[]): number {
    return this.#consumeBytes(entries.reduce((sum, entry) => sum + chargeOf(sizeOf(entry)), 0))
  }

  /**
   * Like `consume`, for a single entry of the given size. Short waits are deferred until they add up, so that entries are still sent in
   * batches.
   */
  consumeOne(bytes: number): number {
    const waitMs = this.#consumeBytes(chargeOf(bytes))
    return waitMs < WAIT_MS_MIN ? 0 : waitMs
  }

  /** Takes back the charge for an entry that was skipped after all. */
  refund(bytes: number): void {
    if (this.#bytesPerMs > 0) this.#nextFreeAt -= chargeOf(bytes) / this.#bytesPerMs
  }

  #consumeBytes(bytes: number): number {
    if (this.#bytesPerMs === 0 || this.#isLifted()) return 0
    const now = this.#now()
    const burstMs = BURST_BYTES / this.#bytesPerMs
    this.#nextFreeAt = Math.max(this.#nextFreeAt, now - burstMs) + bytes / this.#bytesPerMs
    return Math.max(0, this.#nextFreeAt - now)
  }
}
