// Notices that this process has not run for so long that its clients may have moved to other nodes (docs/correctness.md, rule 53).
import type { Clock } from '@quorate/runtime'

/** A command may wait this long for a leader, so the guide asks clients for a longer timeout. */
const STALL_MS_MAX = 5_000

export class StallDetector {
  /** The number of stalls that `check` has found. */
  count = 0
  readonly #clock: Clock
  readonly #listeners = new Set<() => void>()
  #hasPeers: () => boolean = () => false
  /** In monotonic ms. The wall clock would take each of its corrections for a stall. */
  #checkedAt = Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Calls `stalled` after each stall, until the returned function is called. Meanwhile the caller must call `check` several times a second.
   * Without peers no stall counts, because clients cannot have written elsewhere.
   */
  watch(hasPeers: () => boolean, stalled: () => void): () => void {
    this.#hasPeers = hasPeers
    this.#listeners.add(stalled)
    this.check()
    return () => void this.#listeners.delete(stalled)
  }

  /** Each write calls this too, because a process continues wherever it has stopped, and may read its sockets before any timer runs. */
  check(): void {
    if (this.#listeners.size === 0) return
    const now = this.#clock.monotonicMs()
    const isStall = now - this.#checkedAt > STALL_MS_MAX
    this.#checkedAt = now
    if (!isStall || !this.#hasPeers()) return
    this.count += 1
    for (const stalled of this.#listeners) stalled()
  }
}
