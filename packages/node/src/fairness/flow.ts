// One connection in the fair queue: its state in the port's scheduler, and how long it has been throttled.
import type { HeldClient } from '../status.ts'
import type { ThrottledClients } from './throttled-clients.ts'
import { FlowState, type Scheduler } from './scheduler.ts'

/** A client is reported to operators if it was throttled for one second within a two-second window, so a short burst is not reported. */
const REPORT_THRESHOLD_MS = 1_000
const REPORT_WINDOW_MS = 2_000

/** The fair queuing state shared by all connections of one port. */
export interface PortQueue {
  readonly protocol: HeldClient['protocol']
  readonly scheduler: Scheduler
  readonly throttled: ThrottledClients
  /** The connections that are currently throttled. */
  readonly waiting: Set<Flow>
  /** Monotonic time in ms. */
  readonly now: () => number
  /** Calls `Scheduler.serve` at the end of this turn, or of the next. */
  readonly serveSoon: () => void
  /**
   * Disables throttling once the node has stopped, because nothing would resume a waiting connection. The Redis port may outlive the node.
   */
  isStopped: boolean
}

export class Flow {
  /** Total time for which this connection has been throttled, in ms. */
  heldMs = 0
  /** The node whose port has opened this connection, as the connection says. It is only a label, and gives no right. */
  link: string | null = null
  readonly #port: PortQueue
  readonly #address: string
  readonly #client: FlowState
  /** While the connection is throttled, `heldMs` is up to date as of this time. */
  #accountedUntil = 0
  /** The current reporting window (`REPORT_WINDOW_MS`): its start time, and the value of `heldMs` at that time. */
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

  /** The fraction of the port's capacity that the connection is entitled to. */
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

  /** Records a request as in flight, and returns the period to pass to `end`. */
  begin(cost: number): number {
    // A stopped node has no ticks, so the scheduler would keep the connection forever. Bypass it, and return a period so old that `end`
    // ignores it.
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

  /** Called when the connection has no more waiting requests. Idempotent. */
  stopWaiting(): void {
    if (!this.#port.waiting.delete(this)) return
    this.#port.scheduler.stopWaiting(this.#client)
    this.recordThrottled(this.#port.now())
  }

  /** Accounts for the time that the connection has been throttled since the last call. */
  recordThrottled(now: number): void {
    const { throttled, protocol, scheduler } = this.#port
    const from = this.#accountedUntil
    if (from - this.#span.since >= REPORT_WINDOW_MS) this.#span = { since: from, heldMs: this.heldMs }
    this.#accountedUntil = now
    this.heldMs += now - from
    throttled.countsOf(this.token).heldMs += now - from
    const spanMs = this.heldMs - this.#span.heldMs
    // A bulk job that is the only active client delays no other client, so it is not reported.
    if (spanMs < REPORT_THRESHOLD_MS || scheduler.isAlone) return
    const { token, link } = this
    throttled.report({ address: this.#address, protocol, token, ...(link !== null && { link }) }, spanMs)
    this.#span = { since: now, heldMs: this.heldMs }
  }
}
