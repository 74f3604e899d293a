// Finds the slots that one hint to a client can cover (docs/internals/sessions.md, "Clients while slots move").
import type { ShardMap } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'

/**
 * Returns the slots that left a shard together with this one and are still in the same place: at least this one. Purged slots count, too.
 * A move that was undone makes no new map, so only hints can lead a client back from the slots' former target.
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
