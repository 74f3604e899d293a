// An election is blamed on the load only if it was over before a fault began. So a fault is dated early, and what was seen is dated late.
import { createSeededRandom } from '@quorate/runtime'
import { expect, it, vi } from 'vitest'
import type { RealLab } from '../../../src/real/lab/real-lab.ts'
import type { Nemesis } from '../../../src/shared/nemesis/fault.ts'
import type { Store } from '../../../src/shared/store/store.ts'
import { TrialFaultRunner } from '../../../src/real/trial/faults.ts'
import { LeaderPoller } from '../../../src/real/trial/leader-poller.ts'

const TAKES_MS = 700

it('a leader sample carries the time of the response, not of the request', async () => {
  let now = 100
  const leading = [{ machine: 'n1', group: '1', term: 2 }]
  const leaders = vi.fn<NonNullable<Store['leaders']>>(async () => {
    now += TAKES_MS
    return leading
  })
  const watch = new LeaderPoller({ leaders } as unknown as Store, [], () => now)
  await vi.waitUntil(() => leaders.mock.calls.length > 0)
  expect(await watch.end()).toEqual([{ atMs: 100 + TAKES_MS, leading }])
})

it('a fault record starts at the time when the injection began', async () => {
  let now = 100
  const lab = { machines: [] } as unknown as RealLab
  const nemesis: Nemesis = {
    name: 'slow',
    about: 'needs time to strike',
    lastsMs: [0, 0],
    strike: async () => {
      now += TAKES_MS
      return { what: 'struck', machines: [], proof: async () => 'seen', heal: async () => {} }
    },
  }
  const faults = new TrialFaultRunner({
    lab,
    store: {} as Store,
    nemeses: [nemesis],
    random: createSeededRandom(1),
    now: () => now,
    untilServed: async () => 0,
    progress: () => {},
  })
  await faults.run(1)
  expect(faults.records.map(({ fromMs, toMs }) => [fromMs, toMs])).toEqual([[100, 100 + TAKES_MS]])
})
