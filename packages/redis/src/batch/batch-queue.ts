// Collects calls while the previous batch is in flight, until the pacer allows the next. Fewer and larger batches need fewer read rounds and
// commits, whose cost is most of the cost of a command (docs/internals/redis-port.md, "Batches").
import { Pacer, type PacerDeps, type Timer, type Timers } from '@quorate/runtime'

/** A call waits at most this long for a batch to end, so a slow script, a cold row or an outage holds up only its own batch. */
export const WAIT_MS_MAX = 5
/** A batch of this many calls does not wait, because a larger one would save little, and would leave the node idle meanwhile. */
const CALLS_ENOUGH = 128

/** Sends the calls, and resolves when all of them have ended. Never rejects. */
export type SendBatch<Call> = (calls: readonly Call[]) => Promise<unknown>

/** The queue gives no order. A caller that needs one adds its next call only after the previous one has ended. */
export class PacedBatchQueue<Call> {
  readonly #timers: Timers
  readonly #send: SendBatch<Call>
  #waiting: Call[] = []
  readonly #pacer: Pacer
  /** The latest batch, until it ends. */
  #latest: readonly Call[] | null = null
  /** The number of batches that have not ended. */
  #inFlight = 0
  #callsInFlight = 0
  /** Invariant: exactly while calls wait, either this timer runs or `#isDue` is true. */
  #timer: Timer | null = null
  #isDue = false

  constructor(deps: PacerDeps, send: SendBatch<Call>) {
    this.#timers = deps.timers
    this.#send = send
    this.#pacer = new Pacer(deps, this.#sendIfAllowed)
  }

  add(call: Call): void {
    const count = this.#waiting.push(call)
    if (count === 1) this.#schedule()
    else if (count === CALLS_ENOUGH) this.#sendAtEndOfTurn()
    else if (count === this.#pacer.awaitedCalls) this.#sendIfAllowed()
  }

  /** Adds calls that have been sent before, and that the leader has not come to. */
  addFirst(calls: readonly Call[]): void {
    if (this.#waiting.unshift(...calls) === calls.length && calls.length > 0) this.#schedule()
  }

  #schedule(): void {
    if (this.#isDue || this.#timer !== null) return
    if (this.#mayLeave()) this.#sendAtEndOfTurn()
    else this.#timer = this.#timers.after(WAIT_MS_MAX, this.#sendAtEndOfTurn)
  }

  /** Earlier batches than the latest may be held up for long, for example by a frozen slot. They delay nothing. */
  #mayLeave(): boolean {
    return this.#pacer.allows(this.#latest === null ? 0 : this.#inFlight, this.#waiting.length)
  }

  readonly #sendIfAllowed = (): void => {
    if (this.#timer !== null && this.#mayLeave()) this.#sendAtEndOfTurn()
  }

  readonly #sendAtEndOfTurn = (): void => {
    this.#timer?.cancel()
    this.#timer = null
    if (this.#isDue) return
    this.#isDue = true
    this.#timers.endOfTurn(this.#flush)
  }

  readonly #flush = (): void => {
    const calls = this.#waiting
    this.#waiting = []
    this.#isDue = false
    this.#pacer.sent(this.#latest === null ? 0 : this.#inFlight, calls.length)
    this.#latest = calls
    this.#inFlight += 1
    this.#callsInFlight += calls.length
    void this.#send(calls).then(() => this.#ended(calls))
  }

  #ended(calls: readonly Call[]): void {
    this.#inFlight -= 1
    this.#callsInFlight -= calls.length
    if (this.#latest === calls) {
      this.#latest = null
      this.#pacer.drained()
    }
    this.#pacer.ended({
      answered: calls.length,
      waiting: this.#waiting.length,
      inFlight: this.#callsInFlight,
    })
    if (this.#pacer.awaitedCalls > 0 && this.#timer !== null) {
      // If batches take longer than the timer, it would keep the groups of clients apart. Only a batch that has ended extends the wait.
      this.#timer.cancel()
      this.#timer = this.#timers.after(WAIT_MS_MAX, this.#sendAtEndOfTurn)
    }
    this.#sendIfAllowed()
  }
}
