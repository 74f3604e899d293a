// Requests that go to one chosen node and are never batched or retried: queries of status and history, admin operations and shard copies.
import {
  type CopyAnswer,
  type ErrorCode,
  QuorateError,
  type ServerFrame,
  type ShardCopyRequest,
  encodeClientFrame,
} from '@quorate/protocol'
import type { NodeAnswer } from '../observe/status.ts'
import type { FrameChannel, WelcomingNode } from './frame-channel.ts'

export type ControlRequest =
  | { readonly type: 'status' }
  | { readonly type: 'history'; readonly first: number }
  | { readonly type: 'operate'; readonly json: string }
  | { readonly type: 'copy'; readonly request: ShardCopyRequest }

export type AnswerTo<Asked> =
  | { readonly failure: QuorateError }
  | (Asked extends { type: 'copy' } ? CopyAnswer : NodeAnswer)

interface PendingRequest {
  readonly request: ControlRequest
  readonly answered: (answer: AnswerTo<ControlRequest>) => void
  isSent: boolean
}

/** The unanswered requests to one node. They are sent as soon as the handshake completes. */
export class PendingAdminRequests {
  readonly #wire: FrameChannel
  readonly #pending = new Map<number, PendingRequest>()
  /** Null until the handshake completes. */
  #node: WelcomingNode | null = null

  constructor(wire: FrameChannel) {
    this.#wire = wire
  }

  /** Infinity if no request is unanswered. */
  get oldestId(): number {
    return Math.min(...this.#pending.keys())
  }

  /** Returns a cancel function, which in turn returns whether the request had already been sent. */
  submit<Asked extends ControlRequest>(
    request: Asked,
    answered: (answer: AnswerTo<Asked>) => void,
  ): () => boolean {
    const requestId = (this.#wire.lastRequestId += 1)
    const pending = { request, answered: answered as PendingRequest['answered'], isSent: false }
    this.#pending.set(requestId, pending)
    if (this.#node !== null) this.#transmit(requestId, pending)
    return () => {
      this.#pending.delete(requestId)
      return pending.isSent
    }
  }

  welcomed(node: WelcomingNode): void {
    this.#node = node
    for (const [requestId, pending] of this.#pending) if (!pending.isSent) this.#transmit(requestId, pending)
  }

  answered(frame: Extract<ServerFrame, { type: 'status' | 'operated' | 'copied' }>): void {
    const pending = this.#pending.get(frame.requestId)
    // An answer of the wrong kind is ignored, because the caller could not read it.
    if (pending === undefined || (pending.request.type === 'copy') !== (frame.type === 'copied')) return
    this.#pending.delete(frame.requestId)
    pending.answered(
      frame.type === 'copied' ? frame.answer : { json: frame.json, features: this.#node?.features ?? 0 },
    )
  }

  /** Fails all pending requests. An admin operation that was already sent may still be executed. */
  closed(code: ErrorCode, message: string): void {
    const ended = [...this.#pending.values()]
    this.#pending.clear()
    for (const { request, answered, isSent } of ended) {
      const outcome = isSent && request.type === 'operate' ? 'unknown' : 'not-done'
      answered({ failure: new QuorateError(code, outcome, message) })
    }
  }

  #transmit(requestId: number, pending: PendingRequest): void {
    pending.isSent = true
    this.#wire.send(encodeClientFrame({ ...pending.request, requestId }))
  }
}
