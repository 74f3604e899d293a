// Questions that a node answers with one JSON text: for its status document, and operations of administrators.
import { type ErrorCode, FEATURE_CLUSTER_PLAN, QuorateError, encodeClientFrame } from '@quorate/protocol'
import type { NodeAnswer } from '../observe/status.ts'

export type JsonRequest = { readonly type: 'status' } | { readonly type: 'operate'; readonly json: string }

interface PendingRequest {
  readonly request: JsonRequest
  readonly answered: (answer: NodeAnswer) => void
  isSent: boolean
}

/** The questions to one node that are not answered yet. They leave as soon as the node takes them. */
export class PendingAdminRequests {
  readonly #send: (frame: Uint8Array) => void
  readonly #pending = new Map<number, PendingRequest>()
  /** The features that the node told; null while it takes no questions. */
  #features: number | null = null

  constructor(send: (frame: Uint8Array) => void) {
    this.#send = send
  }

  /** Returns a function after which the answer is no longer wanted. It returns whether the question had left. */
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

  /** Ends all questions. An operation that has left may still be carried out. */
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
