// Questions that a node answers with one JSON text: for its status document, and operations of administrators.
import { type ErrorCode, FEATURE_CLUSTER_PLAN, QuorateError, encodeClientFrame } from '@quorate/protocol'
import type { NodeAnswer } from '../observe/status.ts'

export type Question = { readonly type: 'status' } | { readonly type: 'operate'; readonly json: string }

interface Asked {
  readonly question: Question
  readonly answered: (answer: NodeAnswer) => void
  hasLeft: boolean
}

/** The questions to one node that are not answered yet. They leave as soon as the node takes them. */
export class Questions {
  readonly #send: (frame: Uint8Array) => void
  readonly #asked = new Map<number, Asked>()
  /** The features that the node told; null while it takes no questions. */
  #features: number | null = null

  constructor(send: (frame: Uint8Array) => void) {
    this.#send = send
  }

  /** Returns a function after which the answer is no longer wanted. It returns whether the question had left. */
  ask(requestId: number, question: Question, answered: Asked['answered']): () => boolean {
    const asked = { question, answered, hasLeft: false }
    this.#asked.set(requestId, asked)
    if (this.#features !== null) this.#leave(requestId, asked, this.#features)
    return () => {
      this.#asked.delete(requestId)
      return asked.hasLeft
    }
  }

  welcomed(features: number): void {
    this.#features = features
    for (const [requestId, asked] of this.#asked) this.#leave(requestId, asked, features)
  }

  answered(requestId: number, json: string): void {
    const asked = this.#asked.get(requestId)
    this.#asked.delete(requestId)
    asked?.answered({ json, features: this.#features ?? 0 })
  }

  /** Ends all questions. An operation that has left may still be carried out. */
  closed(code: ErrorCode, message: string): void {
    const ended = [...this.#asked.values()]
    this.#asked.clear()
    for (const { question, answered, hasLeft } of ended) {
      const outcome = hasLeft && question.type === 'operate' ? 'unknown' : 'not-done'
      answered({ failure: new QuorateError(code, outcome, message) })
    }
  }

  #leave(requestId: number, asked: Asked, features: number): void {
    const { question, answered } = asked
    if (question.type === 'operate' && (features & FEATURE_CLUSTER_PLAN) === 0) {
      this.#asked.delete(requestId)
      const message = 'the node is too old for admin requests'
      return answered({ failure: new QuorateError('UNKNOWN_COMMAND', 'not-done', message) })
    }
    asked.hasLeft = true
    this.#send(encodeClientFrame({ ...question, requestId }))
  }
}
