// Deletes the rows of slots that are served elsewhere: at a move's source after `accept`, and at its target after `drop`.
import { limits } from '@quorate/protocol'
import { type MovingShard, type RowCursor, noKey } from '../../shard/moving-shard.ts'
import { rangeFrom } from './copy-slots.ts'

/** Rows that one entry deletes: about a millisecond of apply. */
const DELETES_PER_ENTRY = 1_000

/**
 * The position at which deletion resumes, for each state. Deleted rows stay in the store until the next checkpoint, so rescanning from the
 * start would get slower with each page.
 */
const cursors = new WeakMap<MovingShard['state'], { readonly move: number; readonly next: RowCursor }>()

/**
 * Deletes a batch of the rows that the move left in these slots. Resolves with the slots that are now empty, or with null if the outcome is
 * unknown or memory is full.
 *
 * It always proposes an entry, because a leader that was deposed without knowing it may have a state from before the freeze.
 */
export async function deleteRows(
  shard: MovingShard,
  move: number,
  slots: readonly number[],
): Promise<readonly number[] | null> {
  const { group, state } = shard
  if (!shard.mayDelete) return null
  const left = slots.filter((slot) => hasLeftoverRows(shard, slot, move))
  const limit = Math.min(DELETES_PER_ENTRY, limits.movedRows)
  const before = cursors.get(state)
  const behind = before?.move === move ? rangeFrom(left, before.next) : null
  let page = behind === null ? null : await shard.versions({ ...behind, limit })
  // Restart from the beginning, because slots before the cursor may have been added.
  if (left.length > 0 && !page?.entries.length)
    page = await shard.versions({ slots: left, after: noKey, limit })
  if (left.length > 0 && page === null) return null
  const keys = (page?.entries ?? []).map(({ key }) => key)
  const answer = await shard.propose({ kind: 'purge', group, move, slots, keys })
  if (answer?.type !== 'applied') return null
  if (page?.next != null) cursors.set(state, { move, next: page.next })
  return slots.filter((slot) => !hasLeftoverRows(shard, slot, move))
}

/** Returns true if the slot has gone from the shard by this move, and its rows are still to be deleted. */
export function hasLeftoverRows({ state }: MovingShard, slot: number, move: number): boolean {
  const owner = state.slotOwner(slot)
  return owner.state === 'gone' && owner.move === move
}
