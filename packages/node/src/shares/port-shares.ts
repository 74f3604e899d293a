// Runs the scheduler of one port in the turns of the node.
import type { Timer } from '@quorate/runtime'
import type { NodeContext } from '../context.ts'
import { type Client, type Job, Scheduler, type Ticket } from './scheduler.ts'

/** While requests wait, the scheduler looks so often for requests that have run out of time. */
const EXPIRE_MS = 5

export interface PortSharesParts extends Pick<NodeContext, 'now'> {
  readonly timers: Pick<NodeContext['timers'], 'after'>
  readonly turn: Pick<NodeContext['turn'], 'at'>
}

export class PortShares {
  readonly scheduler: Scheduler
  /** Monotonic ms. */
  readonly now: () => number
  readonly #parts: PortSharesParts
  #ended: { readonly ticket: Ticket; readonly kind: string | null }[] = []
  /** Null while no request waits. */
  #timer: Timer | null = null
  #isStopped = false

  constructor(parts: PortSharesParts, waitMsMax: number) {
    this.#parts = parts
    this.now = parts.now
    this.scheduler = new Scheduler(waitMsMax)
  }

  /** Ends a request with this turn. If it ended at once, a client could fill a turn with any number of lease reads. */
  end(ticket: Ticket, kind: string | null): void {
    if (this.#isStopped) return
    if (this.#ended.push({ ticket, kind }) === 1) this.#parts.turn.at('clients', this.#settle)
  }

  wait(client: Client, job: Job, now: number): void {
    if (this.#isStopped) return job.refuse()
    this.scheduler.wait(client, job, now)
    this.#watch()
  }

  /** Lets nothing wait any more, as there are no further turns. The port for Redis clients may outlive a halted node. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
    this.scheduler.refuseAll()
  }

  #watch(): void {
    if (this.scheduler.waiting > 0) this.#timer ??= this.#parts.timers.after(EXPIRE_MS, this.#expire)
  }

  readonly #settle = (): void => {
    const now = this.now()
    for (const { ticket, kind } of this.#ended) this.scheduler.end(ticket, kind, now)
    this.#ended = []
    // The next turn reads the sockets first, so that small requests which have arrived meanwhile go ahead.
    if (this.scheduler.waiting > 0) this.#parts.turn.at('admit', this.#serve)
  }

  readonly #serve = (): void => this.scheduler.serve(this.now())

  readonly #expire = (): void => {
    this.#timer = null
    this.scheduler.expire(this.now())
    if (this.scheduler.waiting > 0) this.#parts.turn.at('admit', this.#serve)
    this.#watch()
  }
}
