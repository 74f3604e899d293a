// When a batch waits for the clients of the previous one (docs/internals/node.md, "Gathering").
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { CLIENTS_MIN, GATHER_MS_MAX, RETURN_MS_MAX } from '../src/gathering.ts'
import { GatheringBenefit, TRIAL_PERIOD, UTILIZATION_MIN, WINDOW_MS } from '../src/gathering-benefit.ts'
import { VirtualTime } from '../src/memory/virtual-time.ts'
import { Pacer } from '../src/pacer.ts'
import { createSeededRandom } from '../src/seeded-random.ts'

const FLIGHT_MS = 3

function sender(utilization = 1) {
  const time = new VirtualTime()
  const state = { retries: 0, gathered: 0 }
  const idleMs = () => (1 - utilization) * time.nowMs
  const deps = { timers: time.timers, now: () => time.nowMs, idleMs, gathered: () => (state.gathered += 1) }
  const pacer = new Pacer(deps, () => (state.retries += 1))
  /** Sends a batch, at whose end `calls` are answered or waiting. Returns true if the next call would have to wait. */
  const fly = async (calls: number, sent = Infinity): Promise<boolean> => {
    pacer.sent(0, sent)
    await time.run(FLIGHT_MS)
    pacer.drained()
    pacer.ended({ answered: calls / 2, waiting: calls / 2, inFlight: 0 })
    return pacer.awaitedCalls > 0
  }
  const waits = async (counts: readonly number[], sent?: number): Promise<number> => {
    let sum = 0
    for (const calls of counts) sum += Number(await fly(calls, sent))
    return sum
  }
  return { time, state, pacer, fly, waits }
}

const times = (length: number, calls: number): number[] => Array.from({ length }, () => calls)

async function gathering() {
  const one = sender()
  await one.waits(times(100, 50))
  return one
}

it('on a busy thread, a batch waits until a constant number of clients have all sent their calls', async () => {
  const { pacer, state } = await gathering()
  expect([25, 49, 50].map((calls) => pacer.allows(0, calls))).toEqual([false, false, true])
  pacer.sent(0, 50)
  expect(state.gathered).toBe(1)
})

it('a batch leaves without a client that does not return', async () => {
  const { pacer, time, state } = await gathering()
  expect(pacer.allows(0, 49)).toBe(false)
  await time.run(GATHER_MS_MAX)
  expect([state.retries, pacer.allows(0, 49)]).toEqual([1, true])
})

it('a batch goes on waiting while its clients keep returning', async () => {
  const { pacer, time } = await gathering()
  pacer.allows(0, 30)
  await time.run(GATHER_MS_MAX)
  expect(pacer.allows(0, 40)).toBe(false)
  await time.run(GATHER_MS_MAX)
  expect(pacer.allows(0, 40)).toBe(true)
})

it('the first call after a pause does not wait', async () => {
  const { pacer, time } = await gathering()
  await time.run(RETURN_MS_MAX + 1)
  expect(pacer.allows(0, 1)).toBe(true)
})

it('a client that is left alone does not wait', async () => {
  const { waits } = await gathering()
  expect(await waits(times(100, 1))).toBe(0)
})

it('few clients, and the clients of a thread with idle time, never wait', async () => {
  expect(await sender().waits(times(200, CLIENTS_MIN - 1))).toBe(0)
  expect(await sender(UTILIZATION_MIN - 0.05).waits(times(200, 50))).toBe(0)
  expect(await sender(UTILIZATION_MIN + 0.05).waits(times(200, CLIENTS_MIN))).toBeGreaterThan(150)
})

it('calls that arrive at random make hardly any batch wait, however busy the thread is', async () => {
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 40 }), fc.nat(), async (mean, seed) => {
      // Each of many clients has a call in a batch with a small probability.
      const random = createSeededRandom(seed)
      const counts = times(1_000, 0).map(() => times(5 * mean, 0).filter(() => random.next() < 0.2).length)
      expect(await sender().waits(counts)).toBeLessThan(10)
    }),
    { numRuns: 5 },
  )
})

it('waits in vain become rare, as for pipelines whose next calls are counted beside their answered ones', async () => {
  const { waits } = await gathering()
  expect(await waits(times(2_000, 50), 25)).toBeLessThan(20)
  expect(await waits(times(400, 50))).toBeGreaterThan(100)
})

it('batches gather for most of the time exactly while that raises the rate of the clients', () => {
  let nowMs = 0
  const benefit = new GatheringBenefit({ now: () => nowMs, idleMs: () => 0 })
  const random = createSeededRandom(1)
  /** Returns the share of 20 s in which batches have gathered. */
  const shareAt = (factor: number): number => {
    let [gathers, count] = [false, 0]
    for (let batch = 0; batch < 4_000; batch += 1) {
      nowMs += 5
      gathers = benefit.pays(50 * (gathers ? factor : 1) * (0.5 + random.next()))
      count += Number(gathers)
    }
    return count / 4_000
  }
  expect(shareAt(1.25)).toBeGreaterThan(0.8)
  expect(shareAt(0.8)).toBeLessThan(0.25)
  expect(shareAt(1.25)).toBeGreaterThan(0.75)
})

it('gathering goes on although it makes the thread idle, and ends at the next trial if the thread is idle without it too', () => {
  const clocks = { nowMs: 0, idleMs: 0 }
  const benefit = new GatheringBenefit({ now: () => clocks.nowMs, idleMs: () => clocks.idleMs })
  let gathers = false
  /** Returns the number of windows that have gathered. */
  const run = (windows: number, utilizationWithout: number): number =>
    times(windows, 0).filter(() => {
      clocks.nowMs += WINDOW_MS
      clocks.idleMs += WINDOW_MS * (1 - (gathers ? UTILIZATION_MIN / 2 : utilizationWithout))
      return (gathers = benefit.pays(gathers ? 600 : 500))
    }).length
  run(TRIAL_PERIOD, 1)
  expect(run(10 * TRIAL_PERIOD, 1)).toBe(10 * (TRIAL_PERIOD - 1))
  run(TRIAL_PERIOD, UTILIZATION_MIN / 2)
  expect(run(10 * TRIAL_PERIOD, UTILIZATION_MIN / 2)).toBe(0)
})
