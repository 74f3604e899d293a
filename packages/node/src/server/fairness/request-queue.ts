// The FIFO queue of one connection's throttled requests (rule 31).
import { limits } from '@quorate/protocol'
import { type PortQueue, Flow } from './flow.ts'

/**
 * A request that has waited for this long is refused as OVERLOADED. After a third of its timeout the client would send the request again,
 * and both copies would wait and be served.
 */
export const WAIT_MS_MAX: number = limits.operationTimeoutMsDefault / 4
/** Once 64 MiB of requests are queued on the node, a connection may only add requests within its own fraction of that amount. */
export const BACKLOG_BYTES = 67_108_864

/** A request that has to wait. Exactly one of its methods is called, once (rule 19). */
export interface Queued {
  readonly cost: number
  /** The memory that the request takes while it waits. */
  readonly bytes: number
  /** Monotonic ms. */
  readonly since: number
  /** Must count the request with `Flow.begin`. */
  begin(): void
  /** Called if the request has waited too long, the queue is full, or its connection has closed. */
  refuse(): void
}

/** The queued requests of all connections. Invariant: `queues` holds exactly the non-empty queues, and the numbers are their totals. */
export interface Backlog {
  readonly queues: Set<RequestQueue>
  requests: number
  bytes: number
}

interface Link {
  readonly request: Queued
  next: Link | null
}

/** Invariant: between calls, the queue is non-empty exactly while its flow is throttled. */
export class RequestQueue {
  readonly flow: Flow
  readonly #port: Pick<PortQueue, 'throttled'>
  readonly #backlog: Backlog
  #first: Link | null = null
  #last: Link | null = null
  #bytes = 0

  constructor(port: PortQueue, backlog: Backlog, address: string) {
    this.flow = new Flow(port, address, () => this.#resume())
    this.#port = port
    this.#backlog = backlog
  }

  /** Returns false if a request of this size has to be refused instead of waiting. Called when `Flow.mayBegin` has returned false. */
  admits(bytes: number): boolean {
    if (this.#backlog.bytes + bytes <= BACKLOG_BYTES) return true
    if (this.#bytes + bytes <= BACKLOG_BYTES * this.flow.fraction) return true
    this.#port.throttled.countsOf(this.flow.token).refused += 1
    if (this.#first === null) this.flow.stopWaiting()
    return false
  }

  /** Adds a request that was admitted. */
  add(request: Queued): void {
    const link = { request, next: null }
    if (this.#last === null) {
      this.#first = link
      this.#backlog.queues.add(this)
    } else this.#last.next = link
    this.#last = link
    this.#count(1, request.bytes)
    this.#port.throttled.countsOf(this.flow.token).waited += 1
  }

  /** Refuses the requests that have waited too long. */
  expire(now: number): void {
    while (this.#first !== null && now - this.#first.request.since >= WAIT_MS_MAX) {
      this.#port.throttled.countsOf(this.flow.token).refused += 1
      this.#take(this.#first).refuse()
    }
  }

  /** Refuses the requests that wait. May be called again. */
  close(): void {
    while (this.#first !== null) this.#take(this.#first).refuse()
  }

  #resume(): void {
    while (this.#first !== null && this.flow.mayBegin(this.#first.request.cost))
      this.#take(this.#first).begin()
  }

  #take({ request, next }: Link): Queued {
    this.#first = next
    this.#count(-1, -request.bytes)
    if (next === null) {
      this.#last = null
      this.#backlog.queues.delete(this)
      this.flow.stopWaiting()
    }
    return request
  }

  #count(requests: number, bytes: number): void {
    this.#backlog.requests += requests
    this.#backlog.bytes += bytes
    this.#bytes += bytes
  }
}
