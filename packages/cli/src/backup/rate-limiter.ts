// Holds a stream of entries to a rate.
import type { CopiedEntry } from '@quorate/protocol'
import { sizeOf } from './format.ts'

/** A small entry costs a node about as much as one of this size. */
export const ENTRY_BYTES_MIN = 1_000
/** Bytes that may come ahead of their time: two pages, so that a timer that fires late costs no rate. */
const BURST_BYTES = 524_288
const WAIT_MS_MIN = 10

export class EntryRateLimiter {
  readonly #bytesPerMs: number
  readonly #now: () => number
  /** When everything that has passed would have passed at this rate. */
  #nextFreeAt: number

  /** `bytesPerSecond` 0 = as fast as it goes; `now` in ms. */
  constructor(bytesPerSecond: number, now: () => number) {
    this.#bytesPerMs = bytesPerSecond / 1_000
    this.#now = now
    this.#nextFreeAt = now()
  }

  /** Counts entries that have passed. Returns how long to wait before the next ones, ms. */
  consume(entries: readonly CopiedEntry[]): number {
    return this.#consumeBytes(
      entries.reduce((sum, entry) => sum + Math.max(sizeOf(entry), ENTRY_BYTES_MIN), 0),
    )
  }

  /** As `consume`, for one entry of so many bytes. Short waits add up, so that entries travel in batches. */
  consumeOne(bytes: number): number {
    const waitMs = this.#consumeBytes(Math.max(bytes, ENTRY_BYTES_MIN))
    return waitMs < WAIT_MS_MIN ? 0 : waitMs
  }

  #consumeBytes(bytes: number): number {
    if (this.#bytesPerMs === 0) return 0
    const now = this.#now()
    const burstMs = BURST_BYTES / this.#bytesPerMs
    this.#nextFreeAt = Math.max(this.#nextFreeAt, now - burstMs) + bytes / this.#bytesPerMs
    return Math.max(0, this.#nextFreeAt - now)
  }
}
