/**
 * The steps that a move applies to a slot, on the source and the target shard. A step may arrive late or more than once, so it carries its
 * move number and is checked for each slot. It takes effect only if:
 * - no later move has touched the slot, or
 * - the slot is still in the state that an earlier step of the same move left it in.
 */
import { limits } from '@quorate/protocol'
import type { SlotOwner } from './slot-owner.ts'

export type SlotStep =
  /** On the target: allows the slot's rows to be copied in. */
  | 'expect'
  /** On the source: stops serving and modifying the slot until the move completes or is aborted. */
  | 'freeze'
  /** On the target: starts serving the slot, because the copy is complete. */
  | 'accept'
  /** On the target: aborts the slot's move. If the target's log contains both `drop` and `accept`, the earlier step wins. */
  | 'drop'
  /**
   * On the source: resumes serving the slot. Allowed only after the target has dropped the slot, because otherwise both shards could serve
   * it.
   */
  | 'thaw'
  /** On either shard: records that all rows of a slot that is served elsewhere have been deleted. */
  | 'purge'
  /**
   * On either shard: records that only some of the slot's rows have been deleted, so that a reconciliation does not mistake the remainder
   * for a complete slot.
   */
  | 'break'
  /**
   * Ends this shard's part in all moves up to the given move number. Owned slots stay owned. Any other slot waits until it is purged or
   * assigned to this shard by `own`.
   *
   * A move number above `limits.moveMax` marks a recovery. The shard's state may then be stale, so even owned slots must wait.
   */
  | 'fence'
  /**
   * Assigns the slot to this shard, as decided by the meta group. Applies only if the slot is unchanged since the `fence` with the same
   * number.
   */
  | 'own'

/**
 * Returns the slot's ownership after the step. Returns `owner` itself if the step was already applied, or null if the step is not allowed.
 */
export function stepSlot(owner: SlotOwner, step: SlotStep, move: number): SlotOwner | null {
  const { state, lastMove } = owner
  const isNew = move > lastMove
  const isOwn = owner.move === move
  if (step === 'fence') return fenced(owner, move)
  switch (step) {
    case 'expect':
      if (state === 'none' && isNew) return { ...owner, state: 'arriving', move, lastMove: move }
      return state === 'arriving' && isOwn ? owner : null
    case 'freeze':
      if (state === 'owned' && isNew) return { ...owner, state: 'gone', move, lastMove: move }
      return state === 'gone' && isOwn ? owner : null
    case 'accept':
      // The move number becomes the slot's epoch. It is higher than the epoch of every previous owner.
      if (state === 'arriving' && isOwn) return { state: 'owned', move: 0, epoch: move, lastMove: move }
      return state === 'owned' && owner.epoch === move && lastMove === move ? owner : null
    case 'drop':
      if (state === 'arriving' && isOwn) return { ...owner, state: 'gone', epoch: 0 }
      // Record the move number, so that a late `expect` has no effect.
      if (state === 'none' && isNew) return { ...owner, lastMove: move }
      return (state === 'gone' && isOwn) || (state === 'none' && lastMove === move) ? owner : null
    case 'thaw':
      // Resume with epoch `move + 1`, which no other move of this slot can use. A former leader of the target may hold an uncommitted
      // `accept` with epoch `move`. If the target is later recovered from that replica alone, the higher epoch makes the source's data win.
      if (state === 'gone' && isOwn) return { ...owner, state: 'owned', move: 0, epoch: move + 1 }
      // The `freeze` has not arrived yet. Record the move number, so that a late `freeze` has no effect.
      if (state === 'owned' && isNew) return { ...owner, lastMove: move }
      return state === 'owned' && lastMove === move ? owner : null
    case 'purge':
      if (state === 'gone' && isOwn) return { ...owner, state: 'none', move: 0 }
      return state === 'none' && lastMove === move ? owner : null
    case 'break':
      if (state !== 'gone' || !isOwn) return null
      return owner.epoch === 0 ? owner : { ...owner, epoch: 0 }
    case 'own':
      if (lastMove !== move) return null
      return state === 'owned' ? owner : { state: 'owned', move: 0, epoch: move, lastMove: move }
  }
}

/** Returns true if this shard was recovered and no reconciliation has decided the slot's owner yet. */
export const awaitsReconciliation = ({ lastMove }: SlotOwner): boolean => lastMove > limits.moveMax

function fenced(owner: SlotOwner, move: number): SlotOwner | null {
  const { state, lastMove } = owner
  const isRecoveryFence = move > limits.moveMax
  if (lastMove === move) return owner
  // Reject the fence if a later move or reconciliation has touched the slot. A recovery's fence has a number above every move, so it always
  // passes this check.
  if (lastMove > move && !awaitsReconciliation(owner)) return null
  if (state === 'none') return { ...owner, lastMove: move }
  // Use epoch 0, because this shard never served the rows of an arriving slot.
  if (state === 'arriving') return { state: 'gone', move, epoch: 0, lastMove: move }
  return state === 'gone' || isRecoveryFence
    ? { ...owner, state: 'gone', move, lastMove: move }
    : { ...owner, lastMove: move }
}
