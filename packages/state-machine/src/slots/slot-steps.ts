/**
 * What a move does to one slot, at its source and at its target. Every command names its move, may come late and again, and is judged
 * slot by slot: it does something only to a slot that no later move has touched, or that is just as the same move has left it.
 */
import { limits } from '@quorate/protocol'
import type { SlotOwner } from './slot-owner.ts'

export type SlotStep =
  /** Target: the slot may be copied here. */
  | 'expect'
  /** Source: nothing is served or changed any more, until the move ends one way or the other. */
  | 'freeze'
  /** Target: the copy is complete, and the slot is served here. */
  | 'accept'
  /** Target: the slot will not be accepted. Whichever comes first in its log, this or `accept`, decides about the move. */
  | 'drop'
  /** Source: the slot is served here again. Only after the target has dropped it, or both would serve it. */
  | 'thaw'
  /** Either: the rows of a slot that is served elsewhere are deleted. */
  | 'purge'
  /** Either: some of them are. What is left is not the slot any more, and no census may take it for that. */
  | 'break'
  /**
   * All moves up to this number have ended here. What is owned stays so; anything else waits until it is purged, or the shard is told that
   * it owns the slot. With a number above `limits.moveMax` the state may be an old one: then nothing stays owned.
   */
  | 'fence'
  /** The meta group has decided that the slot is this shard's. Only as the `fence` of the same number has left it. */
  | 'own'

/** Returns the slot after the step; the same object if the step was done before; null if it may not be done. */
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
      // The number of the move is the slot's epoch from here on: it is higher than that of every earlier owner.
      if (state === 'arriving' && isOwn) return { state: 'owned', move: 0, epoch: move, lastMove: move }
      return state === 'owned' && owner.epoch === move && lastMove === move ? owner : null
    case 'drop':
      if (state === 'arriving' && isOwn) return { ...owner, state: 'gone', epoch: 0 }
      // Leaves a trace, so that a late `expect` finds nothing to do.
      if (state === 'none' && isNew) return { ...owner, lastMove: move }
      return (state === 'gone' && isOwn) || (state === 'none' && lastMove === move) ? owner : null
    case 'thaw':
      // A leader of the target may have an `accept` in its log that was never committed, and be all that is left of the target one day. What
      // is written here from now on is newer: so the epoch is the number behind the move's, which no other move of this slot can have.
      if (state === 'gone' && isOwn) return { ...owner, state: 'owned', move: 0, epoch: move + 1 }
      // The freeze has not come yet, and must find nothing to do.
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

/** Returns true if this shard was recovered, and has not been told since whose its slots are. */
export const awaitsReconciliation = ({ lastMove }: SlotOwner): boolean => lastMove > limits.moveMax

function fenced(owner: SlotOwner, move: number): SlotOwner | null {
  const { state, lastMove } = owner
  const isRecoveryFence = move > limits.moveMax
  if (lastMove === move) return owner
  // A later move, or a later census, has touched it. A recovery comes after everything that is in the log.
  if (lastMove > move && !awaitsReconciliation(owner)) return null
  if (state === 'none') return { ...owner, lastMove: move }
  // The rows of a slot that was arriving were never served here.
  if (state === 'arriving') return { state: 'gone', move, epoch: 0, lastMove: move }
  return state === 'gone' || isRecoveryFence
    ? { ...owner, state: 'gone', move, lastMove: move }
    : { ...owner, lastMove: move }
}
