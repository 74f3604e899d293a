// The requests of one connection that wait for its share, in their order (rule 31).
import { limits } from '@quorate/protocol'
import { type PortQueue, Flow } from './flow.ts'

/**
 * A request that has waited for so long is refused as OVERLOADED. After a third of its timeout the client would send the request again, and
 * both copies would wait and be served.
 */
export const WAIT_MS_MAX: number = limits.operationTimeoutMsDefault / 4
/** 64 MiB: once so much waits, a connection may only add requests within its part of these bytes. */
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
  /** The request has waited too long, no more may wait, or its connection has ended. */
  refuse(): void
}

/** What waits in all connections of a node. Invariant: `queues` are those that are not empty, and the numbers are their sums. */
export interface Backlog {
  readonly queues: Set<RequestQueue>
  requests: number
  bytes: number
}

interface Link {
  readonly request: Queued
  next: Link | null
}

/** Invariant: between calls, the queue has requests exactly while its share is held back. */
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
