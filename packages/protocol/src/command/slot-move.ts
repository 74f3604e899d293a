// The sections with which leaders move slots (docs/internals/shards.md, "Moving slots").
import type { GroupId } from '../identity.ts'
import type { EntryRetention } from '../values/entry-class.ts'
import type { Value } from '../values/value.ts'

/**
 * The steps that the source or target shard performs in a slot move, except `purge`, which has its own section. `fence` and `own` are used
 * by reconciliation, which reassigns slot owners after a recovery.
 */
export type MoveStep = 'expect' | 'freeze' | 'accept' | 'drop' | 'thaw' | 'fence' | 'own'

/**
 * Proposed by the shard's leader to apply one step of a move to each of `slots`. A slot is skipped unless it is still in the state produced
 * by an earlier step of the same move. The section gets its own log entry.
 */
export interface MoveSection {
  readonly kind: 'move'
  readonly group: GroupId
  readonly step: MoveStep
  /** The id of the move, which is the index of its record in the meta group's log. */
  readonly move: number
  /** A non-empty list in ascending order. */
  readonly slots: readonly number[]
  /** For `accept`, one digest per slot, as returned by the source's `freeze`. Empty for every other step. */
  readonly digests: readonly SlotDigest[]
  /**
   * The use of `lastVersion` and `clock` depends on the step:
   * - `accept`: both are the values that the source shard's `freeze` returned.
   * - `own`: `lastVersion` may be set.
   * - any other step: both are 0.
   */
  readonly lastVersion: number
  readonly clock: number
}

/** The count and hash of a slot's entries. Two copies of a slot with the same digest are equal. */
export interface SlotDigest {
  readonly count: number
  /** The two halves of the hash, 32 bits each. */
  readonly low: number
  readonly high: number
}

/**
 * Proposed by the target shard's leader to make the rows of incoming slots match the source. The section holds 1 to `limits.movedRows` rows
 * and gets its own log entry.
 */
export interface StageSection {
  readonly kind: 'stage'
  readonly group: GroupId
  readonly move: number
  readonly entries: readonly StagedEntry[]
  /** Keys that the source does not have. */
  readonly absent: readonly Uint8Array[]
}

/** An entry as it was at the source. */
export interface StagedEntry extends EntryRetention {
  readonly key: Uint8Array
  readonly version: number
  readonly value: Value
  /** The expiry time on the log clock, in ms; 0 if the entry never expires. */
  readonly expiresAt: number
}

/**
 * Proposed by the leader of a move's source or target to delete rows of slots that another shard serves. Each of `slots` that is empty
 * afterwards changes to state `none`. The section gets its own log entry.
 */
export interface PurgeSection {
  readonly kind: 'purge'
  readonly group: GroupId
  readonly move: number
  /** A non-empty list in ascending order. */
  readonly slots: readonly number[]
  /** At most `limits.movedRows`. */
  readonly keys: readonly Uint8Array[]
}
