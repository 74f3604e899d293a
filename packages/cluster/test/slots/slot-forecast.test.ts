import { limits, quotaOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { forecastSlotMoves } from '../../src/slots/slot-forecast.ts'

const MAX_BYTES = 100 * limits.slots
const SHARD_BYTES_MIN = 150
const anyShard = fc.integer({ min: 1, max: 3 })
const anySlot = fc.record({ from: anyShard, to: anyShard, bytes: fc.nat(400), turn: fc.nat() })

test('the forecast is the excess after the last move, and no order of the transfers exceeds its peak', async () => {
  const property = fc.property(fc.array(anySlot, { minLength: 1, maxLength: 12 }), (slots) => {
    const owners = Uint32Array.from(slots, ({ from }) => from)
    const forecast = forecastSlotMoves({
      owners,
      planned: Uint32Array.from(slots, ({ to }) => to),
      slotBytes: Float64Array.from(slots, ({ bytes }) => bytes),
      maxBytes: MAX_BYTES,
      shardBytesMin: SHARD_BYTES_MIN,
    })
    const excessOf = (shard: number): number => {
      const own = slots.filter((_, slot) => owners[slot] === shard)
      const held = own.reduce((sum, { bytes }) => sum + bytes, 0)
      return Math.max(0, held - quotaOf(MAX_BYTES, own.length, SHARD_BYTES_MIN))
    }
    for (const { from, to } of slots.toSorted((one, other) => one.turn - other.turn)) {
      owners[slots.findIndex((one, slot) => owners[slot] === from && one.to === to)] = to
      for (const [shard, { peakBytes }] of forecast) expect(excessOf(shard)).toBeLessThanOrEqual(peakBytes)
    }
    for (const shard of [1, 2, 3]) expect(forecast.get(shard)?.bytes ?? 0).toBe(excessOf(shard))
  })
  await fc.assert(property, { numRuns: 300 })
})

test.each([
  [MAX_BYTES, 100],
  [0, 9_000],
])(
  'under a limit of %i, a split of slots with %i bytes each evicts nothing at any time',
  (maxBytes, bytes) => {
    const forecast = forecastSlotMoves({
      owners: Uint32Array.of(1, 1, 1, 1),
      planned: Uint32Array.of(1, 2, 1, 2),
      slotBytes: new Float64Array(4).fill(bytes),
      maxBytes,
      shardBytesMin: SHARD_BYTES_MIN,
    })
    expect([...forecast.values()].map(({ peakBytes }) => peakBytes)).toEqual([0, 0])
  },
)
