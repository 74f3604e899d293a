// Requests that belong to no call, and are sent once to one node: the closing of a session, and the probe for a shard's leader.
import { type ClientReply, type ClientRequest, encodeClientFrame } from '@quorate/protocol'
import type { FrameChannel } from './frame-channel.ts'

export interface DirectRequest {
  build(requestId: number): ClientRequest
  /** Called once, with null if the link has closed first. */
  answered(reply: ClientReply | null): void
}

export class DirectRequests {
  readonly #wire: FrameChannel
  readonly #mapEpoch: () => number
  /** The unanswered requests, by id. */
  readonly #pending = new Map<number, DirectRequest>()
  #isWelcomed = false

  constructor(wire: FrameChannel, mapEpoch: () => number) {
    this.#wire = wire
    this.#mapEpoch = mapEpoch
  }

  /** Sends the requests in one frame, as soon as the link is ready. */
  submit(requests: readonly DirectRequest[]): void {
    const numbered = requests.map((request) => [(this.#wire.lastRequestId += 1), request] as const)
    for (const [requestId, request] of numbered) this.#pending.set(requestId, request)
    if (this.#isWelcomed) this.#send(numbered)
  }

  welcomed(): void {
    if (!this.#isWelcomed && this.#pending.size > 0) this.#send([...this.#pending])
    this.#isWelcomed = true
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

  #send(numbered: readonly (readonly [number, DirectRequest])[]): void {
    const requests = numbered.map(([requestId, request]) => request.build(requestId))
    this.#wire.ask(encodeClientFrame({ type: 'requests', mapEpoch: this.#mapEpoch(), requests }))
  }
}
