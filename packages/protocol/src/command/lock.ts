// The lock messages between clients and leaders (docs/internals/locks.md).
import type { CodeWithReason } from '../errors/overload.ts'
import type { GroupId } from '../identity.ts'
import type { LockAcquisitionInfo } from '../values/lock-value.ts'

export type LockRequestBody =
  /** `place` is the position in the wait queue that a leader assigned earlier, or 0 if there is none yet. `acquire` is safe to retry. */
  | ({ readonly type: 'acquire'; readonly place: number; readonly waits: boolean } & LockAcquisitionInfo)
  | { readonly type: 'renew'; readonly token: number }
  /** Releases the lock, or removes the acquisition from the wait queue. */
  | { readonly type: 'release'; readonly id: string }

/** `number` increases across all connections of a client, so that a leader can determine which of two requests is newer. */
export type LockRequest = LockRequestBody & {
  readonly number: number
  readonly group: GroupId
  readonly key: Uint8Array
}

export type LockOutcome =
  /** The acquisition holds the lock. The lock is renewed as of the time this request was sent. */
  | { readonly type: 'held'; readonly token: number }
  /** The acquisition is in the wait queue. This is the only outcome that is followed by another answer to the same request. */
  | { readonly type: 'queued'; readonly place: number }
  /** The client should repeat its request now, because it may have been granted the lock. */
  | { readonly type: 'turn' }
  /** The acquisition neither holds the lock nor waits for it: it was released, lost the lock, or chose not to wait. */
  | { readonly type: 'ended' }
  /** The client should retry, later or at another node. */
  | ({ readonly type: 'refused'; readonly leader: string | null } & CodeWithReason)
  /** A permanent failure: retrying would not help. */
  | ({ readonly type: 'failed'; readonly message: string } & CodeWithReason)

export type LockAnswer = LockOutcome & { readonly number: number }

/** Sent only to nodes that advertise `FEATURE_LOCKS`. An empty frame is a ping, to which the node responds with an empty frame. */
export interface LockRequestsFrame {
  readonly type: 'locks'
  readonly requests: readonly LockRequest[]
}

export interface LockAnswersFrame {
  readonly type: 'locks'
  readonly answers: readonly LockAnswer[]
}
