// A shard whose limit was made smaller.
import type { ShardStats } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import { forecast, ShrinkThrottle, SHRINK_PAUSE_MS } from '../../src/shard/shrink-throttle.ts'

it('a shrinking shard still accepts writes, but its ceiling falls as it loses bytes', () => {
  const shrinking = new ShrinkThrottle()
  const ceiling = (bytes: number): number => shrinking.ceiling(100, { bytes })
  expect([125, 400, 300, 310, 120, 100].map(ceiling)).toEqual([125, 500, 375, 375, 150, 125])
})

it('a shrinking shard pauses after each eviction that makes it smaller than at the last pause', () => {
  const shrinking = new ShrinkThrottle()
  const pauseMs = (bytes: number): number => {
    shrinking.ceiling(100, { bytes })
    return shrinking.pauseMs({ bytes })
  }
  expect([125, 400, 410, 400, 390, 100].map(pauseMs)).toEqual([0, SHRINK_PAUSE_MS, 0, 0, SHRINK_PAUSE_MS, 0])
})

it('the forecast for a lower limit gives the bytes and entries to evict, the duration and the smallest possible limit', () => {
  const stats = { slots: 8_192, keys: 5_120, bytes: 512_000, pinnedBytes: 10_000 } as ShardStats
  expect(forecast(stats, 512_000, 1)).toEqual({
    maxBytesLeast: 200_000,
    // The shard evicts down to 31/32 of its quota of 256,000 bytes.
    bytes: 264_000,
    entries: 2_640,
    ms: Math.round((2_640 / 256) * SHRINK_PAUSE_MS),
  })
  // A tenth of the least that a shard gets is enough for them, however few slots it has.
  expect(forecast({ ...stats, slots: 1 }, 512_000, 100_000)).toMatchObject({ maxBytesLeast: 0 })
  expect(forecast(stats, 0, 1)).toMatchObject({ bytes: 0, entries: 0, ms: 0 })
  expect(forecast({ ...stats, slots: 0, keys: 0, bytes: 0, pinnedBytes: 0 }, 10, 1)).toEqual({
    maxBytesLeast: 0,
    bytes: 0,
    entries: 0,
    ms: 0,
  })
})
