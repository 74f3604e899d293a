// Counts the requests that are not answered yet: those of one connection, and those of all connections together.
import type { OverloadReason } from '@quorate/protocol'

export interface RequestLimits {
  readonly requests: number
  /** Bytes of their sections and keys, which wait in memory. */
  readonly bytes: number
}

/** Invariant: each successful `take` is released exactly once, even if the client has disconnected. */
export class RequestBudget {
  readonly #limits: RequestLimits
  readonly #parent: RequestBudget | null
  #requests = 0
  #bytes = 0

  /** `parent` is the budget of the node, if this one belongs to a connection. */
  constructor(limits: RequestLimits, parent: RequestBudget | null = null) {
    this.#limits = limits
    this.#parent = parent
  }

  /** How many are not answered yet. */
  get requests(): number {
    return this.#requests
  }

  get idle(): boolean {
    return this.#requests === 0
  }

  /** Returns false if the request has to be refused. If no other is open, it is admitted whatever its size. */
  take(bytes: number): boolean {
    if (this.#isFull(bytes)) return false
    if (this.#parent !== null && !this.#parent.take(bytes)) return false
    this.#requests += 1
    this.#bytes += bytes
    return true
  }

  /** Returns why the budget of a connection has just refused to `take` these bytes. */
  reasonFor(bytes: number): OverloadReason {
    return this.#isFull(bytes) ? 'client_requests' : 'node_requests'
  }

  release(bytes: number): void {
    this.#requests -= 1
    this.#bytes -= bytes
    this.#parent?.release(bytes)
  }

  #isFull(bytes: number): boolean {
    const { requests, bytes: bytesMax } = this.#limits
    return (this.#requests >= requests || this.#bytes + bytes > bytesMax) && !this.idle
  }
}
