// Limits how many fill leases a client requests at once (docs/internals/loads.md, "The lease queue").
//
// The loaders of all leases that arrive together start in one turn of the event loop, during which nothing is written or renewed. Without
// a limit, the leases of a large burst would expire behind the client's own work.
//
// Revalidations take places too. A client thus stores at most about 10,000 misses a second if a write takes 100 ms, and 2,000 if it takes a
// second. While misses come faster, calls spend their budgets here, few values are stored, and the client emits `error`. A lease can still
// expire if the loaders of all places together compute for longer than it lasts, if many loaders first wait and then compute, or if slow
// loaders follow quick ones in one burst.
import type { Timer } from '@quorate/runtime'
import { FILL_PLACE_CHECK_MS, FILL_PLACES, FILL_PLACES_MAX, FILL_PLACES_WORK_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

/** The right to request one lease. */
export interface Place {
  /** Resolves when the request may be sent, or at `leave`. Null if it may be sent at once. */
  readonly granted: Promise<void> | null
  /** Frees the place, or stops waiting for it. Idempotent. */
  leave(): void
}

interface Ticket {
  /** Resolves `granted`. Null once the call has left. */
  grant: (() => void) | null
  /** Whether the ticket had its place at the last check. */
  wasChecked: boolean
}

export class LeaseQueue {
  readonly #runtime: Pick<ClientRuntime, 'clock' | 'timers'>
  /** Counts the loads that the client has started. */
  readonly #client: { readonly loads: number }
  /** Invariant: from `FILL_PLACES` to `FILL_PLACES_MAX`, and `FILL_PLACES` while fewer than that are held. */
  #places = FILL_PLACES
  /** Invariant: at most `#places`, and exactly that many while a call waits. */
  readonly #holders = new Set<Ticket>()
  /** The waiting tickets, as two stacks: `#front` ends with the next one, and `#back` with the newest. */
  #front: Ticket[] = []
  #back: Ticket[] = []
  /** Invariant: set while a call waits. */
  #timer: Timer | null = null

  constructor(runtime: Pick<ClientRuntime, 'clock' | 'timers'>, client: { readonly loads: number }) {
    this.#runtime = runtime
    this.#client = client
  }

  /** A call inside a loader goes first. Otherwise a burst would start all its loaders, and renew all their leases, before one could end. */
  enter(isNested: boolean): Place {
    const ticket: Ticket = { grant: null, wasChecked: false }
    const leave = (): void => {
      // A wait that never ended would keep its timer, and with it the process, until the call's deadline.
      ticket.grant?.()
      ticket.grant = null
      if (this.#holders.delete(ticket)) this.#grantFreePlaces()
    }
    if (this.#holders.size < this.#places) {
      this.#holders.add(ticket)
      return { granted: null, leave }
    }
    ;(isNested ? this.#front : this.#back).push(ticket)
    if (this.#timer === null) this.#scheduleCheck()
    return { granted: new Promise((resolve) => (ticket.grant = resolve)), leave }
  }

  #grantFreePlaces(): void {
    while (this.#holders.size < this.#places && this.#hasTickets) {
      if (this.#front.length === 0) this.#front = this.#back.splice(0).toReversed()
      const ticket = this.#front.pop()
      if (!ticket?.grant) continue
      this.#holders.add(ticket)
      ticket.grant()
    }
    // The loaders of the next burst may compute for longer.
    if (this.#holders.size < FILL_PLACES) this.#places = FILL_PLACES
  }

  get #hasTickets(): boolean {
    return this.#front.length + this.#back.length > 0
  }

  #scheduleCheck(): void {
    const { clock, timers } = this.#runtime
    const [since, loads] = [clock.monotonicMs(), this.#client.loads]
    this.#timer = timers.after(FILL_PLACE_CHECK_MS, () => {
      const needed = placesFor(this.#client.loads - loads, clock.monotonicMs() - since)
      this.#places = Math.max(this.#places, needed)
      this.#check()
    })
    this.#timer.keepAlive?.(false)
  }

  /**
   * Frees the places that were held at the last check too, so that a shard without a leader does not hold up the misses of other shards.
   * A limit in ms would also free the places of requests that a long turn has kept from being sent. Only the oldest are checked, or a
   * cluster that falls behind would get requests faster as the places grow.
   */
  #check(): void {
    for (const ticket of [...this.#holders].slice(0, FILL_PLACES))
      if (ticket.wasChecked) this.#holders.delete(ticket)
      else ticket.wasChecked = true
    this.#grantFreePlaces()
    this.#timer = null
    if (this.#hasTickets) this.#scheduleCheck()
  }
}

/**
 * Returns the number of places for a client that has just started this many loads. A fixed number would limit the misses per round trip.
 * Above that rate, each call would get its place with too little budget left, and no value would be stored.
 */
function placesFor(loads: number, elapsedMs: number): number {
  const loadsPerMs = loads / Math.max(elapsedMs, FILL_PLACE_CHECK_MS)
  return Math.min(FILL_PLACES_MAX, Math.floor(loadsPerMs * FILL_PLACES_WORK_MS))
}
