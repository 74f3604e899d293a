import type { ShardState } from '@quorate/state-machine'
import { describe, expect, it } from 'vitest'
import { slotsMovedWith } from '../../src/shard/slots-moved-with.ts'

type Owner = ReturnType<ShardState['slotOwner']>

/** Slots 1 to 3 have the same history. */
const shardWith = (state: Owner['state'], lastMove: number): Parameters<typeof slotsMovedWith>[1] => ({
  slotOwner: () => ({ state, move: 0, epoch: 0, lastMove }),
  slotsWithSameOwner: () => [1, 2, 3],
})

/** A later move has taken slot 3 to another shard. */
const owners = Uint32Array.of(1, 2, 2, 3)

describe('a hint for a refused slot', () => {
  it('a slot hint for a moved slot covers all slots of the same move', () => {
    expect(slotsMovedWith(1, shardWith('gone', 46), owners)).toEqual([1, 2, 3])
  })

  it('after the purge, a slot hint covers the slots of the same move that the map assigns to the same shard', () => {
    expect(slotsMovedWith(1, shardWith('none', 46), owners)).toEqual([1, 2])
  })

  it('a slot hint covers no other slot if the refused slot was never on this shard or is still arriving', () => {
    expect(slotsMovedWith(1, shardWith('none', 0), owners)).toEqual([1])
    expect(slotsMovedWith(1, shardWith('arriving', 46), owners)).toEqual([1])
  })
})
