// One connection in the fair queue: its scheduler state, and the time for which it was throttled.
import type { HeldClient } from '../../status.ts'
import type { ThrottledClients } from './throttled-clients.ts'
import { FlowState, type Scheduler } from './scheduler.ts'

/** A client is reported to operators once it was throttled for one second out of two, so a short burst is not reported. */
const REPORT_THRESHOLD_MS = 1_000
const REPORT_WINDOW_MS = 2_000

/** What the connections of one port have in common. */
export interface PortQueue {
  readonly protocol: HeldClient['protocol']
  readonly scheduler: Scheduler
  readonly throttled: ThrottledClients
  /** The connections that are throttled. */
  readonly waiting: Set<Flow>
  /** Monotonic ms. */
  readonly now: () => number
  /** Calls `Scheduler.serve` at the end of this turn, or of the next. */
  readonly serveSoon: () => void
  /** A stopped node has no more turns, so nothing may wait. The port for Redis clients may outlive it. */
  isStopped: boolean
}

export class Flow {
  /** For how long this connection was throttled, ms. */
  heldMs = 0
  readonly #port: PortQueue
  readonly #address: string
  readonly #client: FlowState
  /** While the connection is throttled, `heldMs` includes the time up to this instant. */
  #accountedUntil = 0
  /** The present span of `REPORT_WINDOW_MS`: when it began, and `heldMs` at that time. */
  #span = { since: -Infinity, heldMs: 0 }

  /** After `mayBegin` has returned false, `resume` is called once, unless `stopWaiting` comes first. */
  constructor(port: PortQueue, address: string, resume: () => void) {
    this.#port = port
    this.#address = address
    this.#client = new FlowState(() => {
      this.stopWaiting()
      resume()
    })
  }

  /** The name of the connection's token; null without one. */
  get token(): string | null {
    return this.#client.token === '' ? null : this.#client.token
  }

  /** The part of the port that the connection is entitled to. */
  get fraction(): number {
    return this.#port.scheduler.fractionOf(this.#client)
  }

  useToken(name: string | null): void {
    this.#port.scheduler.changeToken(this.#client, name ?? '')
  }

  mayBegin(cost: number): boolean {
    const port = this.#port
    if (this.#client.isWaiting) return false
    if (port.isStopped || port.scheduler.mayBegin(this.#client, cost)) return true
    port.waiting.add(this)
    this.#accountedUntil = port.now()
    return false
  }

  /** Counts a request, and returns the period that `end` needs. */
  begin(cost: number): number {
    // A stopped node has no ticks, so the scheduler would never drop the connection. Return a period so early that `end` ignores it.
    if (this.#port.isStopped) return -Infinity
    return this.#port.scheduler.begin(this.#client, cost)
  }

  end(cost: number, period: number): void {
    const { scheduler, serveSoon } = this.#port
    scheduler.end(this.#client, cost, period)
    if (scheduler.hasWaiting) serveSoon()
  }

  /** Resumes the connection out of turn. */
  resume(): void {
    this.#client.resume()
  }

  /** Called when the connection has nothing left to begin. May be called again. */
  stopWaiting(): void {
    if (!this.#port.waiting.delete(this)) return
    this.#port.scheduler.stopWaiting(this.#client)
    this.recordThrottled(this.#port.now())
  }

  /** Adds the time for which the connection has been throttled since the last call. */
  recordThrottled(now: number): void {
    const { throttled, protocol, scheduler } = this.#port
    const from = this.#accountedUntil
    if (from - this.#span.since >= REPORT_WINDOW_MS) this.#span = { since: from, heldMs: this.heldMs }
    this.#accountedUntil = now
    this.heldMs += now - from
    throttled.countsOf(this.token).heldMs += now - from
    const spanMs = this.heldMs - this.#span.heldMs
    // A bulk job without competitors delays no other client, so it is not reported.
    if (spanMs < REPORT_THRESHOLD_MS || scheduler.isAlone) return
    throttled.report({ address: this.#address, protocol, token: this.token }, spanMs)
    this.#span = { since: now, heldMs: this.heldMs }
  }
}
