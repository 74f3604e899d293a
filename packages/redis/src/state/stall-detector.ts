// Notices that this process has not run for so long that its clients may have moved to other nodes (docs/correctness.md, rule 53).
import type { Clock } from '@quorate/runtime'

/** A command may wait this long for a leader, so the guide asks clients for a longer timeout. */
const STALL_MS_MAX = 5_000
/** Some libraries give up sooner by default: Jedis after two seconds, and go-redis after three. They close their socket then. */
const SHORT_STALL_MS = 1_000

/** After a long stall, any client may have given up. After a short stall, only the clients that have closed their sockets count as such. */
export type StallKind = 'short' | 'long'

export class StallDetector {
  /** The number of long stalls that `check` has found. */
  count = 0
  readonly #clock: Clock
  readonly #listeners = new Set<(kind: StallKind) => void>()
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
  watch(hasPeers: () => boolean, stalled: (kind: StallKind) => void): () => void {
    this.#hasPeers = hasPeers
    this.#listeners.add(stalled)
    this.check()
    return () => void this.#listeners.delete(stalled)
  }

  /** Each write and each input call this too, because a process continues wherever it has stopped, and may poll before any timer runs. */
  check(): void {
    if (this.#listeners.size === 0) return
    const now = this.#clock.monotonicMs()
    const stallMs = now - this.#checkedAt
    this.#checkedAt = now
    if (stallMs <= SHORT_STALL_MS || !this.#hasPeers()) return
    const kind = stallMs > STALL_MS_MAX ? 'long' : 'short'
    if (kind === 'long') this.count += 1
    for (const stalled of this.#listeners) stalled(kind)
  }
}
