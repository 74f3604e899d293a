// A run that stands still says what it waits for.
import { createSeededRandom } from '@quorate/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { announceWaits, postponeAnnouncement, waitingUntil } from '../../../src/shared/os/waits.ts'
import { runTrial, type TrialPlan } from '../../../src/real/trial/trial.ts'

test('a trial whose store does not answer says so after every ten silent seconds', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const lines: string[] = []
  announceWaits((text) => lines.push(text))
  await expect(waitingUntil('this has failed', Promise.reject(new Error('over')))).rejects.toThrow('over')
  vi.advanceTimersByTime(10_000)
  expect(lines).toEqual([])

  void runTrial({
    store: { connect: () => new Promise(() => {}) },
    lab: { machines: [], network: {} },
    workloads: [],
    nemeses: [],
    random: createSeededRandom(1),
  } as unknown as TrialPlan)
  vi.advanceTimersByTime(25_000)
  postponeAnnouncement()
  vi.advanceTimersByTime(10_000)
  expect(lines).toEqual(
    [10, 20, 35].map((seconds) => `waiting until the store serves all keys (${seconds} s)`),
  )
})
