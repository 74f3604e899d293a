// The requests that the leader of a slot move's target shard sends to the source shard, and their answers (docs/internals/shards.md,
// "Moving slots").
import type { SlotDigest, StagedEntry } from '../command/slot-move.ts'
import type { DirId } from '../identity.ts'

/** A position among the rows of a slot: just past the key `after`, or at the start if `after` is empty. */
export interface SlotCursor {
  readonly slot: number
  readonly after: Uint8Array
}

/** A shard's report on slots that it serves or used to serve. */
export interface ReportedSlots {
  readonly isServed: boolean
  /** The epoch in which the shard acquired the slots. */
  readonly epoch: number
  readonly slots: readonly number[]
}

/** A request from the meta group's leader to a shard's leader during a slot reconciliation. `move` is the id of the reconciliation. */
export type ReconciliationRequest =
  /**
   * Ends all earlier moves, and requests a report of the shard's slots. `recoveryId` is the id that a recovery stored in the shard's state,
   * or 0 if the shard was not recovered.
   */
  | { readonly type: 'fence'; readonly move: number; readonly recoveryId: number }
  /** Assigns these slots to the shard. With `isAll`, the shard owns no other slots and must purge their leftover rows. */
  | {
      readonly type: 'own'
      readonly move: number
      readonly slots: readonly number[]
      readonly isAll: boolean
    }

/** Every slot list in a request is in ascending order. */
export type SlotRequest =
  | ReconciliationRequest
  /** Queries the source's leader for the size of each slot and for its log clock. */
  | { readonly type: 'sizes'; readonly move: number; readonly slots: readonly number[] }
  /** Makes the source's leader propose this step in its log. */
  | {
      readonly type: 'freeze' | 'thaw' | 'purge'
      readonly move: number
      readonly slots: readonly number[]
    }
  /**
   * Requests one page of at most `limit` rows. The page starts past the key `after` in the first slot, and continues with the remaining
   * slots. If `isFrozen` is true, a replica answers only if it has frozen the slots. Otherwise it answers only if it serves them.
   */
  | {
      readonly type: 'versions' | 'entries'
      readonly move: number
      readonly isFrozen: boolean
      readonly slots: readonly number[]
      readonly after: Uint8Array
      readonly limit: number
    }
  /** Requests the first entry after each cursor. */
  | {
      readonly type: 'pick'
      readonly move: number
      readonly isFrozen: boolean
      readonly cursors: readonly SlotCursor[]
    }
  /**
   * Requests from the source's leader one page of the rows that changed after version `since`. With null, the leader begins to track the
   * slot's changes. It answers `NOT_HERE` unless it has tracked all of them.
   */
  | {
      readonly type: 'changes'
      readonly move: number
      readonly isFrozen: boolean
      readonly slot: number
      readonly since: number | null
    }

export type SlotAnswer =
  /**
   * - `NOT_LEADER`: another replica is the leader, possibly on node `leader`.
   * - `NOT_HERE`: the slots are not in the required state at this replica.
   * - `OVERLOADED`: retry later.
   */
  | {
      readonly type: 'refused'
      readonly code: 'NOT_LEADER' | 'NOT_HERE' | 'OVERLOADED'
      readonly leader: DirId | null
    }
  /** A shard's report of its slots in a reconciliation. */
  | { readonly type: 'told'; readonly reported: readonly ReportedSlots[] }
  /** `clock` is the source leader's reading of the log clock (L), in ms. */
  | { readonly type: 'sizes'; readonly clock: number; readonly bytes: readonly number[] }
  /**
   * The slots for which the requested step is now in effect, with the source's version counter and log clock. After a `freeze`, it also has
   * the digest of each slot.
   */
  | {
      readonly type: 'holds'
      readonly slots: readonly number[]
      readonly digests: readonly SlotDigest[]
      readonly lastVersion: number
      readonly clock: number
    }
  | {
      readonly type: 'versions'
      readonly entries: readonly { readonly key: Uint8Array; readonly version: number }[]
      readonly next: SlotCursor | null
    }
  | { readonly type: 'entries'; readonly entries: readonly StagedEntry[]; readonly next: SlotCursor | null }
  /** `cursors` is the number of requested cursors that were processed. */
  | { readonly type: 'picked'; readonly entries: readonly StagedEntry[]; readonly cursors: number }
  | {
      readonly type: 'changes'
      readonly entries: readonly StagedEntry[]
      /** The changed keys that have no entry now. */
      readonly absent: readonly Uint8Array[]
      /** The `since` of the next request. */
      readonly version: number
      /** The source's version counter. */
      readonly lastVersion: number
      /** The approximate size of the changed rows that did not fit this page. It is 0 only if all did. */
      readonly bytesLeft: number
    }
