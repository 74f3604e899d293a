// Requests that go to one chosen node and are never batched or retried: queries of status and history, admin operations and shard copies.
import {
  type CopyAnswer,
  type ErrorCode,
  FEATURE_CLUSTER_PLAN,
  FEATURE_COPIES,
  PROTOCOL_HISTORY,
  QuorateError,
  type ServerFrame,
  type ShardCopyRequest,
  encodeClientFrame,
} from '@quorate/protocol'
import type { NodeAnswer } from '../observe/status.ts'
import type { FrameChannel } from './frame-channel.ts'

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
  /** The node's feature bits; null until the handshake completes. */
  #features: number | null = null
  /** The version that the handshake has negotiated. */
  #protocol = 0
  /** The node's address and name, for messages. */
  #node = ''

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
    if (this.#features !== null) this.#transmit(requestId, pending, this.#features)
    return () => {
      this.#pending.delete(requestId)
      return pending.isSent
    }
  }

  welcomed(features: number, protocol: number, node: string): void {
    this.#protocol = protocol
    this.#node = node
    this.#features = features
    for (const [requestId, pending] of this.#pending)
      if (!pending.isSent) this.#transmit(requestId, pending, features)
  }

  answered(frame: Extract<ServerFrame, { type: 'status' | 'operated' | 'copied' }>): void {
    const pending = this.#pending.get(frame.requestId)
    // An answer of the wrong kind is ignored, because the caller could not read it.
    if (pending === undefined || (pending.request.type === 'copy') !== (frame.type === 'copied')) return
    this.#pending.delete(frame.requestId)
    pending.answered(
      frame.type === 'copied' ? frame.answer : { json: frame.json, features: this.#features ?? 0 },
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

  #transmit(requestId: number, pending: PendingRequest, features: number): void {
    const { request, answered } = pending
    if (request.type === 'operate' && (features & FEATURE_CLUSTER_PLAN) === 0) {
      this.#pending.delete(requestId)
      const message = 'the node is too old for admin requests'
      return answered({ failure: new QuorateError('UNKNOWN_COMMAND', 'not-done', message) })
    }
    if (request.type === 'copy' && (features & FEATURE_COPIES) === 0) {
      this.#pending.delete(requestId)
      const message = `${this.#node} must be upgraded first: its version does not support backups`
      return answered({ failure: new QuorateError('MIXED_VERSIONS', 'not-done', message) })
    }
    if (request.type === 'history' && this.#protocol < PROTOCOL_HISTORY) {
      this.#pending.delete(requestId)
      const message = `${this.#node} must be upgraded first: its version keeps no history`
      return answered({ failure: new QuorateError('MIXED_VERSIONS', 'not-done', message) })
    }
    pending.isSent = true
    this.#wire.send(encodeClientFrame({ ...request, requestId }))
  }
}
