// Backpressure for a batch's writes to one shard: they are sent only as fast as the shard answers.
import { BATCH_BYTES_MAX } from '../limits.ts'

interface Timed {
  /** Size of the key and value. */
  readonly bytes: number
  /** Monotonic time in ms. */
  deadlineAt: number
}

export class BatchQueue<Member extends Timed> {
  readonly #begin: (call: Member) => void
  readonly #waiting = new Set<Member>()
  /** Total size of the keys and values of the calls in flight. */
  #bytes = 0
  #isServing = false

  constructor(begin: (call: Member) => void) {
    this.#begin = begin
  }

  /** Starts the call, or queues it until earlier calls have been answered. */
  enter(call: Member): void {
    if (this.#bytes < BATCH_BYTES_MAX) this.#start(call)
    else this.#waiting.add(call)
  }

  /** Removes a finished call, which may still have been queued, and starts the next calls. */
  leave(call: Member): void {
    if (!this.#waiting.delete(call)) this.#bytes -= call.bytes
    // Guard against reentrancy: a call that starts after its deadline fails synchronously and re-enters this method, so thousands of such
    // calls would overflow the stack.
    if (this.#isServing) return
    this.#isServing = true
    for (const next of this.#waiting) {
      if (this.#bytes >= BATCH_BYTES_MAX) break
      this.#waiting.delete(next)
      this.#start(next)
    }
    this.#isServing = false
  }

  /** Extends the deadlines of the queued calls. */
  postpone(delayMs: number): void {
    for (const call of this.#waiting) call.deadlineAt += delayMs
  }

  #start(call: Member): void {
    this.#bytes += call.bytes
    this.#begin(call)
  }
}
