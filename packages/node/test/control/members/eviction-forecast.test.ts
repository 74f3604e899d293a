import { limits, type ShardMap } from '@quorate/protocol'
import { createRealTimers } from '@quorate/runtime'
import { expect, it } from 'vitest'
import {
  combineForecasts,
  type ForecastDeps,
  forecastSlots,
} from '../../../src/control/members/eviction-forecast.ts'

it.each([
  [3_200, 0],
  [3_201, 101],
])('a split that leaves %i bytes under a quota of 3,200 is forecast to evict %i', async (bytes, evicted) => {
  const content = { keys: 1, bytes, slots: [{ slot: 0, bytes }] }
  const deps: ForecastDeps = {
    settings: { shardBytesMin: 1 } as ForecastDeps['settings'],
    timers: createRealTimers(),
    router: { operate: async () => ({ ok: true, view: null, content }) },
  }
  const map = { groups: [{ group: 1 }], slots: new Uint32Array(limits.slots).fill(1) } as unknown as ShardMap
  const planned = new Uint32Array(map.slots).fill(2, limits.slots / 2)
  expect(await forecastSlots(deps, map, planned, { maxBytes: 6_400, isNew: false })).toMatchObject({
    bytes: evicted,
    peakBytes: evicted,
  })
})

it('the evictions of a lower limit are forecast although older leaders give no sizes of moving slots', () => {
  const ofLimit = { maxBytesLeast: 7, bytes: 500, entries: 5, ms: 100 }
  const ofSlots = { maxBytesLeast: 0, bytes: 0, entries: 0, ms: 0, peakBytes: 0 }
  expect(combineForecasts(ofLimit, { ...ofSlots, unknownShards: [1] })).toEqual({
    ...ofLimit,
    peakBytes: 500,
    unknownShards: [1],
  })
  expect(combineForecasts(ofLimit, ofSlots)).toBe(ofSlots)
})
