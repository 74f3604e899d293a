// Finds the slots that one hint to a client can cover (docs/internals/sessions.md, "Clients while slots move").
import type { ShardMap } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'

/**
 * Returns the slots that moved out of a shard together with `slot` and still have the same owner, including `slot` itself and purged slots.
 * An undone move produces no new map, so only hints can redirect a client back from the move's target.
 */
export function slotsMovedWith(
  slot: number,
  state: Pick<ShardState, 'slotOwner' | 'slotsWithSameOwner'>,
  owners: ShardMap['slots'] | undefined,
): readonly number[] {
  const { state: now, lastMove } = state.slotOwner(slot)
  if (now === 'gone') return state.slotsWithSameOwner(slot)
  if (now !== 'none' || lastMove === 0 || owners === undefined) return [slot]
  return state.slotsWithSameOwner(slot).filter((other) => owners[other] === owners[slot])
}
