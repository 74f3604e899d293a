// Lets the writes of one batch to one shard leave as fast as they are answered.
import { BATCH_BYTES_MAX } from '../limits.ts'

interface Timed {
  /** Size of the key and value. */
  readonly bytes: number
  /** Monotonic ms. */
  deadlineAt: number
}

export class BatchQueue<Member extends Timed> {
  readonly #begin: (call: Member) => void
  readonly #waiting = new Set<Member>()
  /** Size of the keys and values of the calls under way. */
  #bytes = 0
  #isServing = false

  constructor(begin: (call: Member) => void) {
    this.#begin = begin
  }

  /** Begins the call, now or when calls before it have been answered. */
  enter(call: Member): void {
    if (this.#bytes < BATCH_BYTES_MAX) this.#start(call)
    else this.#waiting.add(call)
  }

  /** Takes out a call that has ended, perhaps before it began, and begins the next ones. */
  leave(call: Member): void {
    if (!this.#waiting.delete(call)) this.#bytes -= call.bytes
    // A call that begins after its deadline ends at once and comes here again. Nested, thousands of them would overflow the stack.
    if (this.#isServing) return
    this.#isServing = true
    for (const next of this.#waiting) {
      if (this.#bytes >= BATCH_BYTES_MAX) break
      this.#waiting.delete(next)
      this.#start(next)
    }
    this.#isServing = false
  }

  /** Moves the deadlines of the calls that have not begun. */
  postpone(delayMs: number): void {
    for (const call of this.#waiting) call.deadlineAt += delayMs
  }

  #start(call: Member): void {
    this.#bytes += call.bytes
    this.#begin(call)
  }
}
