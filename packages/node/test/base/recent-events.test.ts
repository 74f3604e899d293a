// The counts behind doctor's reports of repeated faults.
import { expect, test } from 'vitest'
import { RecentEventCounter } from '../../src/base/recent-events.ts'

test('only the newest hundred events of the last ten minutes count', () => {
  const events = new RecentEventCounter()
  for (let second = 1; second <= 200; second += 1) events.record(1_000 * second)
  expect(events.count(201_000)).toEqual({ count: 100, lastMsAgo: 1_000 })
  expect(events.count(798_000)).toEqual({ count: 2, lastMsAgo: 598_000 })
  expect(events.count(800_000)).toBeNull()
})
