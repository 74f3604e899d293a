// The two possible results of a call: an answer or a failure.
import {
  type Answer,
  type ErrorCode,
  type GroupId,
  isPlaceholder,
  type Outcome,
  type OverloadReason,
  type Value,
} from '@quorate/protocol'
import type { Transacted } from '../api/transact.ts'

/** The answer of a shard that executed the operation. */
export type AppliedAnswer = Extract<Answer, { type: 'applied' }>

/** The age of a stale read's answer in ms, or null if the replica does not know it; undefined for all other answers. */
export type Age = number | null | undefined

export interface Failure {
  readonly code: ErrorCode
  /** The reason for an `OVERLOADED` code. */
  readonly reason?: OverloadReason | undefined
  readonly message: string
  readonly cause?: unknown
  /** Replaces the usual hint of the code if the outcome is `not-done`. */
  readonly hint?: string | undefined
  /** The message of a later, less informative failure at another node. */
  readonly elsewhere?: string
}

export type CallResult =
  | { readonly answer: AppliedAnswer; readonly group: GroupId }
  | { readonly failure: Failure; readonly outcome: Outcome }

/** Returns the stored value in the answer to a read, or null if `get` would miss. */
export function rawValue({ result }: AppliedAnswer): Value | null {
  if (result.type !== 'entry') return null
  const { value } = result
  return value.type === 'bytes' && isPlaceholder(value.bytes) ? null : value
}

export const transacted = ({ result, position }: AppliedAnswer): Transacted =>
  result.type === 'lost'
    ? { applied: false, version: result.version }
    : { applied: true, version: position.version }
