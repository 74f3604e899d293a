// Queues the requests of one throttled connection, in arrival order (rule 31).
import { limits } from '@quorate/protocol'
import { type PortQueue, Flow } from './flow.ts'

/**
 * A request that has waited this long is refused as OVERLOADED. The client then has most of its timeout left to back off and try
 * again.
 */
export const WAIT_MS_MAX: number = limits.operationTimeoutMsDefault / 4
/**
 * While the node's queued requests total more than this (64 MiB), each connection may only queue its fair fraction of this amount. Its
 * further requests are refused as `fair_share`.
 */
export const BACKLOG_BYTES = 67_108_864

/** A request that has to wait. Exactly one of its methods is called, once (rule 19). */
export interface Queued {
  readonly cost: number
  /** Memory that the request uses while queued. */
  readonly bytes: number
  /** Monotonic arrival time in ms. */
  readonly since: number
  /** Starts the request if it is still wanted. The implementation must then account for it with `Flow.begin`. */
  begin(): void
  /** Called when the request has waited too long, the queue is full, or the connection has closed. */
  refuse(): void
}

/**
 * The queued requests of all connections of a node. Invariant: `queues` holds exactly the non-empty queues, and `requests` and `bytes` are
 * their totals.
 */
export interface QueuedRequests {
  readonly queues: Set<RequestQueue>
  requests: number
  bytes: number
}

interface Link {
  readonly request: Queued
  next: Link | null
}

/** Invariant: between calls, the queue is non-empty if and only if its flow is throttled. */
export class RequestQueue {
  readonly flow: Flow
  readonly #port: Pick<PortQueue, 'throttled'>
  readonly #backlog: QueuedRequests
  #first: Link | null = null
  #last: Link | null = null
  #bytes = 0

  constructor(port: PortQueue, backlog: QueuedRequests, address: string) {
    this.flow = new Flow(port, address, () => this.#resume())
    this.#port = port
    this.#backlog = backlog
  }

  get isEmpty(): boolean {
    return this.#first === null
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

  /** Refuses all queued requests. Idempotent. */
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
