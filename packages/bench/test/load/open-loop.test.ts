import { performance } from 'node:perf_hooks'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type Pace, timeAtRate } from '../../src/load/open-loop.ts'
import { PacedLoad } from '../../src/load/paced-load.ts'
import { Schedule } from '../../src/load/schedule.ts'
import type { Tally } from '../../src/load/tally.ts'

/** Eleven operations become due while the process stalls for 100 ms. The servers answer only afterwards. */
async function stall(pace: Pick<Pace, 'inFlightMax'>): Promise<Tally> {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => clock.mockRestore())
  const answers: ((outcome: 'hit') => void)[] = []
  const load = new PacedLoad(() => new Promise((resolve) => answers.push(resolve)), {
    nextGapMs: () => 10,
    ...pace,
  })
  clock.mockReturnValue(100)
  await vi.waitUntil(() => answers.length > 1, { interval: 1 })
  const stopped = load.stop()
  for (const answer of answers) answer('hit')
  await stopped
  return load.tally
}

it('an operation is due after its gap, and a late start does not delay the next operation', () => {
  const gapsMs = [10, 2.5, 20]
  const schedule = new Schedule(100, () => gapsMs.shift() ?? Infinity)
  expect([99, 100, 109, 130].map((nowMs) => schedule.takeDue(nowMs))).toEqual([0, 1, 0, 2])
  expect([130, 140].map((nowMs) => schedule.waitMs(nowMs))).toEqual([3, 0])
})

it('a stall of the load generator does not count as latency', async () => {
  expect((await stall({ inFlightMax: 11 })).latencyMs(50)).toBeCloseTo(0, 0)
})

it('drops the operations that are due while too many are in flight', async () => {
  expect((await stall({ inFlightMax: 4 })).counts).toMatchObject({ hit: 4, failed: 7 })
})

it('a load of a fixed length starts each operation once, and keeps errors apart from latencies', async () => {
  const { latenciesMs, errors } = await timeAtRate(1_000, 0.005, (index) =>
    index % 2 === 0 ? Promise.resolve() : Promise.reject(new Error(String(index))),
  )
  expect(latenciesMs).toHaveLength(3)
  expect(errors).toEqual([new Error('1'), new Error('3')])
})
