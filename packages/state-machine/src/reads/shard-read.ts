/**
 * Linearizable reads of a shard (docs/internals/architecture.md, "The way of a read"; rule 27). The host has confirmed a read position
 * and applied up to it:
 *
 *     let step = state.beginRead(keys, t)
 *     while (step.type === 'fetch') step = state.completeRead(step.ticket, await store.getMany(..., step.rows))
 *     step.answers
 *
 * A step may also be `tick`: an entry expires between the log clock and the read's `t`, and nobody may be told so before the log says it.
 * The host commits a log entry with a stamp at or above that `t`, and begins again with the same `t`.
 *
 * All keys of one read are evaluated at one moment: that of the call that returned the answers.
 */
import type { Answer } from '@quorate/protocol'
import type { RowKey } from '../replicated-state.ts'
import type { SlotOwner } from '../slots/slot-owner.ts'
import type { ReadResult } from './read-result.ts'

export type ReadStep =
  | { readonly type: 'answers'; readonly answers: readonly Answer[] }
  | { readonly type: 'tick'; readonly t: number }
  | { readonly type: 'fetch'; readonly ticket: ReadTicket; readonly rows: readonly RowKey[] }
  /** The answers would not fit one frame, or the rows that they need not the memory: the caller has to read fewer keys at once. */
  | { readonly type: 'tooLarge' }

/** A read that waits for rows; used once. Opaque to the host. */
export interface ReadTicket {
  /** The state object that made the ticket. After an installation there is another one, with other rows. */
  readonly owner: object
  readonly t: number
  readonly lookups: readonly KeyLookup[]
  /** The places whose rows were requested, in that order. */
  readonly missing: readonly KeyLookup[]
  /** Must not have changed when the rows arrive. */
  readonly releases: number
  /** Owners of the places' slots. Must be the same then: rows of a slot that was not served were not requested. */
  readonly owners: readonly SlotOwner[]
}

export interface KeyLookup {
  readonly key: Uint8Array
  readonly hash: number
  readonly slot: number
  /** What memory held when the ticket was made; undefined if the store must be read. */
  readonly result: ReadResult | undefined
}
