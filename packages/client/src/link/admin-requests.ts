// Requests that a node answers with a JSON document: status queries and admin operations.
import { type ErrorCode, FEATURE_CLUSTER_PLAN, QuorateError, encodeClientFrame } from '@quorate/protocol'
import type { NodeAnswer } from '../observe/status.ts'

export type JsonRequest = { readonly type: 'status' } | { readonly type: 'operate'; readonly json: string }

interface PendingRequest {
  readonly request: JsonRequest
  readonly answered: (answer: NodeAnswer) => void
  isSent: boolean
}

/** The unanswered admin and status requests to one node. They are sent as soon as the handshake completes. */
export class PendingAdminRequests {
  readonly #send: (frame: Uint8Array) => void
  readonly #pending = new Map<number, PendingRequest>()
  /** The node's feature bits; null until the handshake completes. */
  #features: number | null = null

  constructor(send: (frame: Uint8Array) => void) {
    this.#send = send
  }

  /** Returns a cancel function, which in turn returns whether the request had already been sent. */
  submit(requestId: number, request: JsonRequest, answered: PendingRequest['answered']): () => boolean {
    const pending = { request, answered, isSent: false }
    this.#pending.set(requestId, pending)
    if (this.#features !== null) this.#transmit(requestId, pending, this.#features)
    return () => {
      this.#pending.delete(requestId)
      return pending.isSent
    }
  }

  welcomed(features: number): void {
    this.#features = features
    for (const [requestId, pending] of this.#pending) this.#transmit(requestId, pending, features)
  }

  answered(requestId: number, json: string): void {
    const pending = this.#pending.get(requestId)
    this.#pending.delete(requestId)
    pending?.answered({ json, features: this.#features ?? 0 })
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

  #transmit(requestId: number, pending: PendingRequest, features: number): void {
    const { request, answered } = pending
    if (request.type === 'operate' && (features & FEATURE_CLUSTER_PLAN) === 0) {
      this.#pending.delete(requestId)
      const message = 'the node is too old for admin requests'
      return answered({ failure: new QuorateError('UNKNOWN_COMMAND', 'not-done', message) })
    }
    pending.isSent = true
    this.#send(encodeClientFrame({ ...request, requestId }))
  }
}
