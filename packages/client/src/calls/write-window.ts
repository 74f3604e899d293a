// Limits the bytes of a client's unanswered writes to one shard (docs/internals/backpressure.md, "Writes that wait in the client").
import type { Clock } from '@quorate/runtime'
import { WRITE_SLOW_MS, WRITE_WINDOW_BYTES_MAX, WRITE_WINDOW_BYTES_MIN } from '../limits.ts'

export interface WindowedWrite<Write extends WindowedWrite<Write>> {
  /** Invariant: it does not change between `admits` and `release`. */
  readonly length: number
  readonly deadlineAt: number
  readonly timeoutMs: number
  /** The window in which the write counts or waits. It stays the same if the write's slot moves. */
  window: WriteWindow<Write> | null
  /** Null unless the write waits. */
  queueEntry: QueueEntry<Write> | null
}

/** A member of a circular list, whose head has no write. A `Set` would take linear time to find its first member after many deletions. */
export class QueueEntry<Write> {
  readonly write: Write | null
  previous: QueueEntry<Write> = this
  next: QueueEntry<Write> = this

  constructor(write: Write | null) {
    this.write = write
  }

  append(write: Write): QueueEntry<Write> {
    const entry = new QueueEntry(write)
    entry.previous = this.previous
    entry.next = this
    this.previous.next = entry
    this.previous = entry
    return entry
  }

  remove(): void {
    this.previous.next = this.next
    this.next.previous = this.previous
  }
}

/** Invariants: writes start in the order of their arrival. While one is queued, another is in flight, whose `release` continues the queue. */
export class WriteWindow<Write extends WindowedWrite<Write>> {
  readonly #waiting = new QueueEntry<Write>(null)
  /** Writes that have waited for half of their timeout. In the order of arrival, every write would start just before its deadline. */
  #late = new QueueEntry<Write>(null)
  /** The longest timeout that a write of this backlog has missed. Writes with more time may be a burst that the shard can serve whole. */
  #missedTimeoutMs = 0
  #bytes = 0
  #bytesMax = WRITE_WINDOW_BYTES_MAX
  /** A write that fails as it starts is released synchronously, and thousands of them would overflow the stack. */
  #isStarting = false

  /** Returns false if the write has to wait until `release` starts it. Idempotent. */
  admits(write: Write): boolean {
    if (write.window === null) {
      write.window = this
      const isFirst = this.#first === null
      if (isFirst) this.#missedTimeoutMs = 0
      if (isFirst && this.#bytes < this.#bytesMax) this.#bytes += write.length
      else write.queueEntry = this.#waiting.append(write)
    }
    return write.queueEntry === null
  }

  /** Adapts the limit after writes of this size were answered, or were still unanswered, `elapsedMs` after they were sent. */
  adapt(bytes: number, elapsedMs: number): void {
    if (elapsedMs < WRITE_SLOW_MS)
      this.#bytesMax = Math.min(WRITE_WINDOW_BYTES_MAX, this.#bytesMax + (bytes >> 1))
    // With few bytes in flight, the delay has another cause.
    else if (this.#bytes > WRITE_WINDOW_BYTES_MIN)
      this.#bytesMax = Math.max(WRITE_WINDOW_BYTES_MIN, Math.min(this.#bytesMax, this.#bytes) - (bytes >> 1))
  }

  /** Removes a write that has ended or will enter again, and starts the waiting writes that now fit. */
  release(ended: Write, clock: Pick<Clock, 'monotonicMs'>, start: (write: Write) => void): void {
    if (ended.queueEntry === null) this.#bytes -= ended.length
    else ended.queueEntry.remove()
    ended.window = ended.queueEntry = null
    if (this.#isStarting || this.#first === null) return
    const now = clock.monotonicMs()
    if (now >= ended.deadlineAt) this.#missedTimeoutMs = Math.max(this.#missedTimeoutMs, ended.timeoutMs)
    this.#isStarting = true
    try {
      this.#startWaiting(now, start)
    } finally {
      this.#isStarting = false
    }
  }

  get #first(): Write | null {
    return this.#waiting.next.write ?? this.#late.next.write
  }

  #startWaiting(now: number, start: (write: Write) => void): void {
    for (let write = this.#first; write !== null && this.#bytes < this.#bytesMax; write = this.#first) {
      const wasLate = write === this.#late.next.write
      const becomesLate =
        !wasLate && write.timeoutMs <= this.#missedTimeoutMs && write.deadlineAt - now < write.timeoutMs / 2
      write.queueEntry?.remove()
      write.queueEntry = becomesLate ? this.#late.append(write) : null
      if (becomesLate) continue
      // The older writes could undo this one, so they stay unsent until their deadlines.
      if (!wasLate && this.#late.next.write !== null) this.#late = new QueueEntry<Write>(null)
      this.#bytes += write.length
      start(write)
    }
  }
}
