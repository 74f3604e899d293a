// Limits the concurrency and the byte rate of a node's outgoing snapshots, across all groups and peers.

/** Maximum number of snapshots that a node sends concurrently; the rest wait. This bounds the memory used by their send windows. */
const CONCURRENT_SNAPSHOTS_MAX = 4
/** Combined rate limit for a node's outgoing snapshots (64 MiB/s), to keep bandwidth free for appends. */
export const SNAPSHOT_BYTES_PER_MS = 67_109

export class SnapshotThrottle {
  #running = 0
  readonly #waiting = new Set<() => void>()
  /** Bytes admitted ahead of the rate limit, as of `#countedAt`. */
  #debtBytes = 0
  #countedAt = 0
  readonly #bytesPerSecond: () => number

  /** `bytesPerSecond` returns the operator's rate limit. 0 means that only `SNAPSHOT_BYTES_PER_MS` applies. */
  constructor(bytesPerSecond: () => number = () => 0) {
    this.#bytesPerSecond = bytesPerSecond
  }

  get hasOperatorLimit(): boolean {
    return this.#bytesPerSecond() > 0
  }

  /**
   * Calls `start` as soon as a permit is free, possibly synchronously. The returned function releases the permit, or cancels the wait if
   * `start` has not run yet.
   */
  acquire(start: () => void): () => void {
    const entry = (): void => start()
    let isReleased = false
    if (this.#running < CONCURRENT_SNAPSHOTS_MAX) {
      this.#running += 1
      entry()
    } else this.#waiting.add(entry)
    return () => {
      if (isReleased) return
      isReleased = true
      if (this.#waiting.delete(entry)) return
      const [next] = this.#waiting
      if (next === undefined) this.#running -= 1
      else {
        this.#waiting.delete(next)
        next()
      }
    }
  }

  /**
   * Returns the delay in ms before `bytes` may be sent, and records them as sent. A changed rate applies immediately, including to the
   * existing backlog.
   */
  throttle(bytes: number, now: number): number {
    const allowed = this.#bytesPerSecond() / 1_000
    const rate = allowed === 0 ? SNAPSHOT_BYTES_PER_MS : Math.min(allowed, SNAPSHOT_BYTES_PER_MS)
    this.#debtBytes = Math.max(0, this.#debtBytes - (now - this.#countedAt) * rate)
    this.#countedAt = now
    const waitMs = this.#debtBytes / rate
    this.#debtBytes += bytes
    return waitMs
  }
}
