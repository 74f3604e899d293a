import { performance } from 'node:perf_hooks'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type Pace, PacedLoad } from '../../src/load/paced-load.ts'
import type { Tally } from '../../src/load/tally.ts'

/** Eleven operations become due while the process stalls for 100 ms. The servers answer only afterwards. */
async function stall(pace: Pick<Pace, 'latencyFrom' | 'inFlightMax'>): Promise<Tally> {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => clock.mockRestore())
  const answers: ((outcome: 'hit') => void)[] = []
  const load = new PacedLoad(() => new Promise((resolve) => answers.push(resolve)), {
    nextGapMs: () => 10,
    tickMs: 1,
    ...pace,
  })
  clock.mockReturnValue(100)
  await vi.waitUntil(() => answers.length > 1, { interval: 1 })
  const stopped = load.stop()
  for (const answer of answers) answer('hit')
  await stopped
  return load.tally
}

it.each([
  ['due', 50],
  ['start', 0],
] as const)(
  'with latency from %s, a stall of the load generator gives a median of %d ms',
  async (latencyFrom, ms) => {
    expect((await stall({ latencyFrom, inFlightMax: 11 })).latencyMs(50)).toBeCloseTo(ms, 0)
  },
)

it('drops the operations that are due while too many are in flight', async () => {
  expect(await stall({ latencyFrom: 'due', inFlightMax: 4 })).toMatchObject({
    counts: { hit: 4, failed: 7 },
    dropped: 7,
  })
})
