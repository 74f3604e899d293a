// Runs a node's ticks, one per heartbeat interval (docs/internals/time.md, "Stalls").
import { limits } from '@quorate/protocol'
import { asError, type Runtime, type Timer } from '@quorate/runtime'

export interface TickerDeps {
  readonly runtime: Pick<Runtime, 'clock' | 'timers'>
  /** Called if a tick is more than one heartbeat interval late. It should do only urgent work, and must not evaluate timeouts yet. */
  readonly late: () => void
  /** `now` is monotonic time in ms. */
  readonly tick: (now: number) => void
  readonly failed: (error: Error) => void
}

export class Ticker {
  readonly #deps: TickerDeps
  #timer: Timer | null = null
  #dueAt = 0
  #stopped = false

  constructor(deps: TickerDeps) {
    this.#deps = deps
  }

  start(): void {
    this.#arm(this.#deps.runtime.clock.monotonicMs())
  }

  stop(): void {
    this.#stopped = true
    this.#timer?.cancel()
  }

  #arm(now: number): void {
    const { timers, clock } = this.#deps.runtime
    this.#dueAt = now + limits.heartbeatMs
    this.#timer = timers.after(this.#dueAt - clock.monotonicMs(), () => this.#tick(false))
  }

  /**
   * Runs a tick. A late tick is first deferred, so that pending messages are read before timeouts are evaluated. `hasRead` is true for the
   * deferred call.
   */
  #tick(hasRead: boolean): void {
    if (this.#stopped) return
    const { runtime, late, tick, failed } = this.#deps
    const now = runtime.clock.monotonicMs()
    try {
      if (!hasRead && now - this.#dueAt > limits.heartbeatMs) {
        late()
        return runtime.timers.endOfTurn(() => this.#tick(true))
      }
      tick(now)
    } catch (error) {
      return failed(asError(error))
    }
    // The tick may have stopped the node.
    if (!this.#stopped) this.#arm(now)
  }
}
