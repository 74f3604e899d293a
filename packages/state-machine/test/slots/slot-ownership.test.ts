// Many slots of one shard that move, as the shard keeps them.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { SlotOwnership } from '../../src/slots/slot-ownership.ts'
import { type SlotStep, stepSlot } from '../../src/slots/slot-steps.ts'

const SLOTS = 12
const slot = fc.nat(SLOTS - 1)
const bitmap = new Uint8Array(2_048)
bitmap[0] = 0b0011_1111

const command = fc.record({
  step: fc.constantFrom<SlotStep>('expect', 'freeze', 'accept', 'drop', 'thaw', 'break', 'purge'),
  move: fc.integer({ min: 2, max: 9 }),
  slots: fc.uniqueArray(slot, { minLength: 1 }),
})

describe('the slots of a shard', () => {
  it('a move step treats each of its slots independently, and the ownership survives a restart', async () => {
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 60 }), (commands) => {
        const ownership = new SlotOwnership()
        ownership.bootstrap(bitmap, 1)
        const alone = Array.from({ length: SLOTS }, (_, at) => ownership.ownerOf(at))
        for (const { step, move, slots } of commands) {
          const holding = slots.filter((at) => {
            const next = stepSlot(alone[at] ?? ownership.ownerOf(at), step, move)
            if (next !== null) alone[at] = next
            return next !== null
          })
          expect(ownership.step(step, move, slots)).toEqual(holding)
        }
        expect(Array.from({ length: SLOTS }, (_, at) => ownership.ownerOf(at))).toEqual(alone)
        expect(ownership.owned).toBe(alone.filter(({ state }) => state === 'owned').length)
        const restored = new SlotOwnership()
        restored.restore(0, new Uint8Array(0), ownership.encode())
        expect(restored.hash).toEqual(ownership.hash)
      }),
    )
  })

  it('a slot can move about 70,000 times without exhausting the table of slot histories', () => {
    const ownership = new SlotOwnership()
    ownership.bootstrap(bitmap, 1)
    const others = Array.from({ length: 5 }, (_, at) => ownership.ownerOf(at + 1))
    for (let move = 2; move < 70_000; move += 2) {
      for (const step of ['freeze', 'purge'] as const) assert.deepEqual(ownership.step(step, move, [0]), [0])
      for (const step of ['expect', 'accept'] as const) ownership.step(step, move + 1, [0])
    }
    expect(ownership.ownerOf(0)).toEqual({ state: 'owned', move: 0, epoch: 69_999, lastMove: 69_999 })
    expect(Array.from({ length: 5 }, (_, at) => ownership.ownerOf(at + 1))).toEqual(others)
  })
})
