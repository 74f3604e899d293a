// Limits what a node sends of snapshots, over all groups and peers: how many at a time, and how many bytes per ms.

/** Snapshots that a node sends at the same time; others wait. Bounds the memory that their windows take. */
const CONCURRENT_SNAPSHOTS_MAX = 4
/** 64 MiB/s: what a node sends of all snapshots together, so that appends have room. */
export const SNAPSHOT_BYTES_PER_MS = 67_109

export class SnapshotThrottle {
  #running = 0
  readonly #waiting = new Set<() => void>()
  /** Bytes that were let go before their time had come, as of `#countedAt`. */
  #debtBytes = 0
  #countedAt = 0
  readonly #bytesPerSecond: () => number

  /** `bytesPerSecond`: what an operator allows; 0 = as much as fits beside appends. */
  constructor(bytesPerSecond: () => number = () => 0) {
    this.#bytesPerSecond = bytesPerSecond
  }

  /**
   * Calls `start` when there is room, now or later. The function returned gives the place back; called before `start`, it gives up waiting.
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

  /** Returns the ms until so many bytes may leave, and counts them as sent. A new rate holds at once, also for what still waits its turn. */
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
