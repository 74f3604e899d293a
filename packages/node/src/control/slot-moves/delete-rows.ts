// Deletes rows of slots that are served elsewhere: at the source of a move behind its `accept`, at its target behind its `drop`.
import { limits } from '@quorate/protocol'
import { type MovingShard, type RowCursor, noKey } from '../../shard/moving-shard.ts'
import { rangeFrom } from './copy-slots.ts'

/** Rows that one entry deletes: about a millisecond of apply. */
const DELETES_PER_ENTRY = 1_000

/**
 * Where the rows begin that are still to be deleted, by state. Those in front are in the store until the next checkpoint: to pass them anew
 * for each page would take longer and longer.
 */
const cursors = new WeakMap<MovingShard['state'], { readonly move: number; readonly next: RowCursor }>()

/**
 * Deletes some rows that the move has left in these slots. Resolves with those in which none is left, by the log of this shard; with null
 * if that is not known, or there is no room for changes now.
 *
 * Proposes an entry in any case: a leader that was deposed without knowing it may have a state from before the slots were frozen.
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
  // Slots in front of that place may have been added.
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
