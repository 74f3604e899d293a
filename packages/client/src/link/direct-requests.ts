// Requests that belong to no call, and are sent once to one node: the closing of a session, and the probe for a shard's leader.
import { type ClientReply, type ClientRequest, encodeClientFrame } from '@quorate/protocol'

export interface DirectRequest {
  build(requestId: number): ClientRequest
  /** Called once, with null if the link has closed first. */
  answered(reply: ClientReply | null): void
}

export interface DirectWire {
  nextRequestId(): number
  mapEpoch(): number
  send(frame: Uint8Array): void
}

export class DirectRequests {
  readonly #wire: DirectWire
  /** The unanswered requests, by id. */
  readonly #pending = new Map<number, DirectRequest>()
  /** The requests that wait for the handshake; null once it has completed. */
  #unsent: ClientRequest[] | null = []

  constructor(wire: DirectWire) {
    this.#wire = wire
  }

  /** Sends the requests in one frame, as soon as the link is ready. */
  submit(requests: readonly DirectRequest[]): void {
    const built = requests.map((request) => {
      const requestId = this.#wire.nextRequestId()
      this.#pending.set(requestId, request)
      return request.build(requestId)
    })
    if (this.#unsent === null) this.#send(built)
    else this.#unsent.push(...built)
  }

  welcomed(): void {
    const unsent = this.#unsent ?? []
    this.#unsent = null
    if (unsent.length > 0) this.#send(unsent)
  }

  /** Ignores the reply unless it belongs to one of these requests. */
  receive(reply: ClientReply): void {
    const request = this.#pending.get(reply.requestId)
    this.#pending.delete(reply.requestId)
    request?.answered(reply)
  }

  closed(): void {
    const requests = [...this.#pending.values()]
    this.#pending.clear()
    for (const request of requests) request.answered(null)
  }

  #send(requests: readonly ClientRequest[]): void {
    this.#wire.send(encodeClientFrame({ type: 'requests', mapEpoch: this.#wire.mapEpoch(), requests }))
  }
}
