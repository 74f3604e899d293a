// How much the clients of a node may have under way together. The size follows the time that answers take, as the window of TCP Vegas
// does: a fixed size would be too large for a slow processor, and too small for a slow disk.

/** Some eighty small writes. With less, the cluster would spend its time on log entries and syncs instead of on operations. */
export const WINDOW_MIN = 128
/** Some 5,000 small writes, or 2 MiB. More would only wait in the shards, where nothing is fair. */
export const WINDOW_MAX = 8_192

/** An answer is late beyond this multiple of the fastest of its kind: on a busy disk, even a lone write waits for two syncs. */
const LATE_FACTOR = 3
const LATE_MS_MIN = 1
/** The fastest time is forgotten after one to two such spans, as disks and networks change. */
const FASTEST_SPAN_MS = 10_000
/** The parts of its cost by which an answer changes the size. The size settles where a third of the answers are late. */
const GROWTH = 1 / 8
const SHRINKAGE = 1 / 4
/**
 * A window that nobody has used for so long is small again. Its size was right for the clients of that time, and a large window needs a
 * second to shrink, in which light clients wait behind all of it.
 */
export const RESTART_MS = 5_000

export class Window {
  #size = WINDOW_MIN
  #usedAt = -Infinity
  /** By kind of request, ms: in the present span, and in the span before it. */
  readonly #fastest = new Map<string, { ms: number; beforeMs: number; since: number }>()

  get size(): number {
    return this.#size
  }

  /** Notes that a request begins in the window. */
  use(now: number): void {
    if (now - this.#usedAt >= RESTART_MS) this.#size = WINDOW_MIN
    this.#usedAt = now
  }

  /** Notes how long an answer took, and returns true if it was late. */
  time(kind: string, ms: number, now: number): boolean {
    const fastest = this.#fastest.get(kind)
    if (fastest === undefined || now - fastest.since >= FASTEST_SPAN_MS)
      this.#fastest.set(kind, { ms, beforeMs: fastest?.ms ?? ms, since: now })
    else if (ms < fastest.ms) fastest.ms = ms
    return ms > Math.max(LATE_MS_MIN, LATE_FACTOR * Math.min(fastest?.ms ?? ms, fastest?.beforeMs ?? ms))
  }

  grow(cost: number): void {
    this.#size = Math.min(WINDOW_MAX, this.#size + GROWTH * cost)
  }

  shrink(cost: number): void {
    this.#size = Math.max(WINDOW_MIN, this.#size - SHRINKAGE * cost)
  }
}
