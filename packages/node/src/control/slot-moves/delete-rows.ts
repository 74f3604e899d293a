// Deletes the rows of slots that another shard serves: at the source of a move after `accept`, or at its target after `drop`.
import { limits } from '@quorate/protocol'
import { type MovingShard, type RowCursor, noKey } from '../../shard/moving-shard.ts'
import { rangeFrom } from './copy-slots.ts'

/** The number of rows that one log entry deletes. Applying it takes about 1 ms. */
const DELETES_PER_ENTRY = 1_000

/**
 * For each shard state, the cursor at which deletion continues. Deleted rows stay in the store until the next checkpoint, so rescanning
 * them for every page would get slower and slower.
 */
const cursors = new WeakMap<MovingShard['state'], { readonly move: number; readonly next: RowCursor }>()

/**
 * Deletes one batch of the rows that the move left in these slots. Resolves with the slots that are now empty according to this shard's
 * log. Resolves with null if the outcome is unknown or the shard has no capacity for changes.
 *
 * Always proposes a log entry, because a leader that does not know it was deposed may have a state from before the freeze.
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
  // Restart from the beginning, because `slots` may have gained slots that lie before the cursor.
  if (left.length > 0 && !page?.entries.length)
    page = await shard.versions({ slots: left, after: noKey, limit })
  if (left.length > 0 && page === null) return null
  const keys = (page?.entries ?? []).map(({ key }) => key)
  const answer = await shard.propose({ kind: 'purge', group, move, slots, keys })
  if (answer?.type !== 'applied') return null
  if (page?.next != null) cursors.set(state, { move, next: page.next })
  return slots.filter((slot) => !hasLeftoverRows(shard, slot, move))
}

/** Returns true if the shard lost the slot through this move and has not deleted its rows yet. */
export function hasLeftoverRows({ state }: MovingShard, slot: number, move: number): boolean {
  const owner = state.slotOwner(slot)
  return owner.state === 'gone' && owner.move === move
}
