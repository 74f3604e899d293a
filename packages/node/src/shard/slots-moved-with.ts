// Finds the slots that can be reported together in one redirect hint to a client (docs/internals/sessions.md, "Clients while slots move").
import type { ShardMap } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'

/**
 * Returns the slots that left a shard together with `slot` and are now on the same shard as `slot`. The result includes `slot` itself and
 * purged slots.
 *
 * Undoing a move produces no new map, so only redirect hints can send a client back from the move's target.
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
