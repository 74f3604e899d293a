// The two ends of a call: an answer or a failure.
import type { Answer, ErrorCode, OverloadReason } from '@quorate/protocol'

/** The answer of a shard that executed the operation. */
export type AppliedAnswer = Extract<Answer, { type: 'applied' }>

/** The age of the answer to a stale read, ms, or null if the replica cannot tell; undefined for all other answers. */
export type Age = number | null | undefined

export interface Failure {
  readonly code: ErrorCode
  /** Why the code is `OVERLOADED`. Older nodes do not say. */
  readonly reason?: OverloadReason | undefined
  readonly message: string
  readonly cause?: unknown
  /** A later failure at another node, which says less than this one. */
  readonly elsewhere?: string
}
