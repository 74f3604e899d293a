// The estimate of each slot's traffic from a sample of the requests.
import { limits, slotOf } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import type { NodeDeps } from '../../../src/lifecycle/node-deps.ts'
import { HotKeySampler } from '../../../src/observability/hot/hot-key-sampler.ts'
import { RunningSamples } from '../../../src/observability/hot/running-samples.ts'
import { SlotCounts } from '../../../src/observability/hot/slot-counts.ts'

it.each([2, 3, 4])('a small sample finds the rate of a key that every %i requests use once', (period) => {
  const [counts, slots, busy] = [new RunningSamples(), new SlotCounts(), Buffer.from('busy')]
  counts.bySlot = slots
  const add = vi.spyOn(slots, 'add')
  for (let at = 0; at < 60_000; at += 1) counts.read([at % period === 0 ? busy : Buffer.from(`key:${at}`)])
  expect(slots.byShard(new Uint32Array(limits.slots).fill(1), 2)).toEqual([
    {
      shard: 1,
      perSecond: expect.closeTo(30_000, -3),
      busySlots: [{ slot: slotOf(busy), perSecond: expect.closeTo(30_000 / period, -3) }],
    },
  ])
  expect(add.mock.calls.length).toBeLessThan(10_000)
})

it('a finished sample counts no request, and is dropped when the shard map changes', () => {
  const map = { epoch: 1, slots: new Uint32Array() }
  const after = vi.fn<(ms: number, run: () => void) => void>()
  const sampler = new HotKeySampler({ now: () => 0, timers: { after }, map: { map } } as unknown as NodeDeps)
  sampler.sampleTraffic()
  after.mock.lastCall?.[1]()
  expect(sampler.counts).toBe(null)
  expect(sampler.sampleTraffic()).toEqual({ traffic: [] })
  map.epoch += 1
  expect(sampler.sampleTraffic()).toEqual({})
})
