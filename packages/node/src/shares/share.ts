// The share of one connection: its place in the scheduler of its port, and the time for which it was held back.
import type { HeldClient } from '../status.ts'
import type { HeldClients } from './held-clients.ts'
import type { PortShares } from './port-shares.ts'
import type { Client, Job, Ticket, WaitListener } from './scheduler.ts'

/** A client is named to operators when it was held back for a second within two. A burst does not get it named. */
const NAMED_HELD_MS = 1_000
const NAMED_WITHIN_MS = 2_000

export class Share implements WaitListener {
  /** For how long requests of this connection have waited, ms. Time in which several waited counts once. */
  heldMs = 0
  readonly #port: PortShares
  readonly #held: HeldClients
  readonly #who: Pick<HeldClient, 'address' | 'protocol'>
  readonly #client: Client
  /** `heldMs` has the waits up to this time. */
  #heldUntil = -Infinity
  /** The present span of `NAMED_WITHIN_MS`: when it began, and `heldMs` at that time. */
  #span = { since: -Infinity, heldMs: 0 }
  #isClosed = false

  constructor(port: PortShares, held: HeldClients, who: Pick<HeldClient, 'address' | 'protocol'>) {
    this.#port = port
    this.#held = held
    this.#who = who
    this.#client = port.scheduler.join(null, this)
  }

  /** Sets the name of the connection's token; null without one. */
  useToken(name: string | null): void {
    if (!this.#isClosed) this.#port.scheduler.changeToken(this.#client, name)
  }

  /** Called for each request. Returns true if it begins at once and without a ticket, as nobody else asks. */
  asksAlone(now: number): boolean {
    return this.#port.scheduler.asksAlone(this.#client, now)
  }

  /** Returns null if the request has to `wait`. */
  tryBegin(cost: number, now: number): Ticket | null {
    return this.#port.scheduler.tryBegin(this.#client, cost, now)
  }

  wait(job: Job, now: number): void {
    if (this.#isClosed) job.refuse()
    else this.#port.wait(this.#client, job, now)
  }

  /** `kind` is as in `Scheduler.end`. */
  end(ticket: Ticket, kind: string | null): void {
    this.#port.end(ticket, kind)
  }

  /** Refuses the requests that wait. May be called again. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#port.scheduler.leave(this.#client)
  }

  // Calls of the scheduler (`WaitListener`).

  waited(since: number, now: number): void {
    const token = this.#client.token.name
    const from = Math.max(since, this.#heldUntil)
    if (from - this.#span.since >= NAMED_WITHIN_MS) this.#span = { since: from, heldMs: this.heldMs }
    this.#heldUntil = now
    this.heldMs += now - from
    this.#held.waited(token, now - from)
    const spanMs = this.heldMs - this.#span.heldMs
    if (spanMs < NAMED_HELD_MS) return
    this.#held.name({ ...this.#who, token }, spanMs)
    this.#span = { since: now, heldMs: this.heldMs }
  }

  refused(): void {
    this.#held.refused(this.#client.token.name)
  }
}
