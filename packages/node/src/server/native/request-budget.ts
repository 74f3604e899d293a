// Limits unanswered requests, per connection and across all connections.
import type { OverloadReason } from '@quorate/protocol'

export interface RequestLimits {
  readonly requests: number
  /** Limit on the bytes that the requests' sections and keys occupy in memory. */
  readonly bytes: number
}

/** Invariant: every successful `take` is matched by exactly one `release`, even if the client has disconnected. */
export class RequestBudget {
  readonly #limits: RequestLimits
  readonly #parent: RequestBudget | null
  #requests = 0
  #bytes = 0

  /** For a connection's budget, `parent` is the node-wide budget. */
  constructor(limits: RequestLimits, parent: RequestBudget | null = null) {
    this.#limits = limits
    this.#parent = parent
  }

  /** Number of unanswered requests. */
  get requests(): number {
    return this.#requests
  }

  get idle(): boolean {
    return this.#requests === 0
  }

  /** Returns false if the request has to be refused. If no other request is pending, it is admitted regardless of its size. */
  take(bytes: number): boolean {
    if (this.#isFull(bytes)) return false
    if (this.#parent !== null && !this.#parent.take(bytes)) return false
    this.#requests += 1
    this.#bytes += bytes
    return true
  }

  /** After a failed `take`, returns whether the connection's limit or the node's limit was exceeded. */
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
