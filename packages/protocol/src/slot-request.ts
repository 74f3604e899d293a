// What the leader of a move's target asks of its source, and the answers (docs/internals/shards.md, "Moving slots").
import type { SlotDigest, StagedEntry } from './command.ts'
import type { DirId } from './identity.ts'

/** A place among the rows of a slot: behind the key `after`, or at the beginning if that is empty. */
export interface SlotCursor {
  readonly slot: number
  readonly after: Uint8Array
}

/** What a shard says of slots that it serves, or has served. */
export interface ReportedSlots {
  readonly isServed: boolean
  /** The number under which it got them. */
  readonly epoch: number
  readonly slots: readonly number[]
}

/** The leader of the meta group asks the leader of a shard in a census; `move` is its number. */
export type ReconciliationRequest =
  /** All earlier moves have ended: which slots are here? `recoveryId` is what the shard's recovery left in its state; 0 if it was not recovered. */
  | { readonly type: 'fence'; readonly move: number; readonly recoveryId: number }
  /** These slots are the shard's. With `isAll` nothing else is, and what is left of it has to go. */
  | {
      readonly type: 'own'
      readonly move: number
      readonly slots: readonly number[]
      readonly isAll: boolean
    }

/** All slots are ascending. */
export type SlotRequest =
  | ReconciliationRequest
  /** How large are these slots, and what is the time? Its leader answers. */
  | { readonly type: 'sizes'; readonly move: number; readonly slots: readonly number[] }
  /** The leader of the source shall do this in its log. */
  | {
      readonly type: 'freeze' | 'thaw' | 'purge'
      readonly move: number
      readonly slots: readonly number[]
    }
  /**
   * Rows behind `after` in the first slot, then those of the others: at most `limit`, and as many as fit a page. With `isFrozen` only a
   * replica answers where these slots stand still, without it only one that serves them.
   */
  | {
      readonly type: 'versions' | 'entries'
      readonly move: number
      readonly isFrozen: boolean
      readonly slots: readonly number[]
      readonly after: Uint8Array
      readonly limit: number
    }
  /** The first entry behind each place. */
  | {
      readonly type: 'pick'
      readonly move: number
      readonly isFrozen: boolean
      readonly cursors: readonly SlotCursor[]
    }

export type SlotAnswer =
  /**
   * NOT_LEADER: another replica leads, perhaps that on `leader`. NOT_HERE: the slots are not in that state at this replica. OVERLOADED: later, perhaps.
   */
  | {
      readonly type: 'refused'
      readonly code: 'NOT_LEADER' | 'NOT_HERE' | 'OVERLOADED'
      readonly leader: DirId | null
    }
  | { readonly type: 'told'; readonly reported: readonly ReportedSlots[] }
  /** `clock` is L at the leader of the source, ms. */
  | { readonly type: 'sizes'; readonly clock: number; readonly bytes: readonly number[] }
  /** The slots for which that holds now, and of a `freeze` the seal of each, with the source's version counter and log clock. */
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
  /** `cursors` says behind how many places was looked. */
  | { readonly type: 'picked'; readonly entries: readonly StagedEntry[]; readonly cursors: number }
