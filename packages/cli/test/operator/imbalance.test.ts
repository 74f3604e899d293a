// Which slots `quorate rebalance plan` would move: by bytes, and by what shards do.
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type ShardLoad, suggestSlotMove } from '../../src/operator/imbalance.ts'

const load = (shard: number, fields: Partial<ShardLoad> = {}): ShardLoad => ({
  shard,
  slots: 4_096,
  weight: 1,
  bytes: 100_000_000,
  work: 1_000,
  ...fields,
})

const even = [load(1), load(2), load(3), load(4)]

/** Returns the shards after the move, if all slots of one shard are alike. */
function after(shards: readonly ShardLoad[], from: number, to: number, slots: number): ShardLoad[] {
  const giver = shards.find(({ shard }) => shard === from)
  if (giver === undefined) throw new Error(`no shard ${from}`)
  const [bytes, work] = [(giver.bytes * slots) / giver.slots, (giver.work * slots) / giver.slots]
  const by = (one: ShardLoad, sign: number): ShardLoad => ({
    ...one,
    slots: one.slots + sign * slots,
    bytes: one.bytes + sign * bytes,
    work: one.work + sign * work,
  })
  return shards.map((one) => (one.shard === from ? by(one, -1) : one.shard === to ? by(one, 1) : one))
}

describe('suggested slot moves', () => {
  test('slots move from a shard with far too many bytes to the shard with the fewest bytes', () => {
    expect(suggestSlotMove(even)).toBe(null)
    const full = [load(1), load(2, { bytes: 500_000_000 }), load(3, { bytes: 50_000_000 }), load(4)]
    expect(suggestSlotMove(full)).toEqual({
      change: { shards: { do: 'move', from: 2, to: 3, slots: 1_126 } },
      why: 'shard 2 has 2.7 times its share of the bytes: 1126 slots of its 4096 can move to shard 3',
    })
  })

  test('slots move from a shard with far too much work to a shard that is within its share of the bytes', () => {
    const hot = [
      load(1, { bytes: 120_000_000, work: 0 }),
      load(2, { work: 9_000 }),
      load(3, { bytes: 90_000_000 }),
      load(4),
    ]
    expect(suggestSlotMove(hot)?.change).toMatchObject({ shards: { do: 'move', from: 2, to: 3 } })
  })

  test('no move is suggested if weights explain the imbalance, or if the cluster holds little data', () => {
    expect(suggestSlotMove([load(1), load(2, { weight: 4, bytes: 400_000_000, work: 4_000 })])).toBe(null)
    expect(suggestSlotMove([load(1, { bytes: 10 }), load(2, { bytes: 60_000_000 })])).toBe(null)
    expect(suggestSlotMove([])).toBe(null)
    expect(suggestSlotMove([load(1, { bytes: 9e9 })])).toBe(null)
    expect(suggestSlotMove(even.map((one) => ({ ...one, bytes: 0, work: 0 })))).toBe(null)
  })

  test('load in single slots causes no move, however large it is', async () => {
    const extra = fc.record({ bytes: fc.nat(2_000_000_000), work: fc.nat(100_000) })
    await fc.assert(
      fc.property(fc.array(extra, { maxLength: 8 }), (extras) => {
        const shards = extras.map((indivisible, at) =>
          load(at + 1, { bytes: 1_000 + indivisible.bytes, work: 100 + indivisible.work, indivisible }),
        )
        expect(suggestSlotMove(shards)).toBe(null)
      }),
    )
  })

  test('a shard with a busy slot receives no slots', () => {
    const occupied = load(1, { work: 9_000, indivisible: { bytes: 0, work: 9_000 } })
    expect(suggestSlotMove([occupied, load(2, { work: 9_000 }), load(3)])?.change).toMatchObject({
      shards: { from: 2, to: 3 },
    })
  })

  test('the suggested moves converge after a few steps for any load, and never empty a shard', async () => {
    const shard = fc.record({
      slots: fc.integer({ min: 0, max: 4_000 }),
      weight: fc.constantFrom(0.5, 1, 1, 1, 2),
      bytes: fc.integer({ min: 0, max: 2_000_000_000 }),
      work: fc.integer({ min: 0, max: 20_000 }),
    })
    const property = fc.property(fc.array(shard, { minLength: 1, maxLength: 9 }), (given) => {
      let shards = given.map((one, at): ShardLoad => {
        // Without slots there is nothing in them.
        return one.slots === 0 ? { ...one, shard: at + 1, bytes: 0, work: 0 } : { ...one, shard: at + 1 }
      })
      for (let count = 0; ; count += 1) {
        const move = suggestSlotMove(shards)?.change.shards
        if (move === undefined) return
        if (move.do !== 'move' || typeof move.slots !== 'number' || move.from === undefined)
          throw new Error('no move of slots')
        shards = after(shards, move.from, move.to, move.slots)
        expect(shards.find((one) => one.shard === move.from)?.slots).toBeGreaterThan(0)
        expect(count).toBeLessThan(40)
      }
    })
    await fc.assert(property, { numRuns: 500 })
  })
})
