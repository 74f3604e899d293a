/**
 * Linearizable reads of a shard (docs/internals/architecture.md, "The read path"; rule 27). After confirming a read position and
 * applying the log up to it, the host runs:
 *
 *     let step = state.beginRead(keys, t)
 *     while (step.type === 'fetch') step = state.completeRead(step.ticket, await store.getMany(..., step.rows))
 *     step.answers
 *
 * A `tick` step means that an entry expires between the log clock and the read's time `t`. No client may see the expiry before the log
 * clock has reached it. The host therefore commits a log entry with a stamp of at least `t`, and restarts the read with the same `t`.
 *
 * All keys of a read are evaluated atomically, as of the call that returns the answers.
 */
import type { Answer } from '@quorate/protocol'
import type { RowKey } from '../replicated-state.ts'
import type { SlotOwner } from '../slots/slot-owner.ts'
import type { ReadResult } from './read-result.ts'

export type ReadStep =
  | { readonly type: 'answers'; readonly answers: readonly Answer[] }
  | { readonly type: 'tick'; readonly t: number }
  | { readonly type: 'fetch'; readonly ticket: ReadTicket; readonly rows: readonly RowKey[] }
  /** The answers would not fit in one frame, or the rows would need too much memory. The caller must read fewer keys at a time. */
  | { readonly type: 'tooLarge' }

/** The state of a read that is waiting for rows. A ticket is single-use and opaque to the host. */
export interface ReadTicket {
  readonly isInternal: boolean
  /** The state object that issued the ticket. Installing a snapshot replaces the state object and its rows. */
  readonly owner: object
  readonly t: number
  readonly lookups: readonly KeyLookup[]
  /** The lookups whose rows were requested from the store, in request order. */
  readonly missing: readonly KeyLookup[]
  /**
   * The number of finished checkpoints when the ticket was issued. If another finishes before the rows arrive, they may be stale and the
   * read restarts.
   */
  readonly releases: number
  /**
   * The ownership of each lookup's slot when the read began. The read restarts if any has changed, because a slot that was not served then
   * has had no rows fetched.
   */
  readonly owners: readonly SlotOwner[]
}

export interface KeyLookup {
  readonly key: Uint8Array
  readonly hash: number
  readonly slot: number
  /** The result found in memory when the ticket was issued, or undefined if the store must be read. */
  readonly result: ReadResult | undefined
}
