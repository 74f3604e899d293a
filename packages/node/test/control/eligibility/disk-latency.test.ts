import { expect, test } from 'vitest'
import { DiskLatency } from '../../../src/control/eligibility/disk-latency.ts'

test('the mean write latency shows within a minute that a disk has become slow or has recovered', () => {
  let now = 0
  const durations = { counts: [0, 0], sumMs: 0 }
  const pace = new DiskLatency(() => durations, now)
  const write = (ms: number, until: number): void => {
    for (; now < until; now += 200) {
      durations.counts[0] = (durations.counts[0] ?? 0) + 1
      durations.sumMs += ms
      pace.tick(now)
    }
  }
  expect(pace.meanWriteMs(now)).toBeNull()
  write(1, 3_600_000)
  expect(pace.meanWriteMs(now)).toBe(1)
  write(200, now + 60_200)
  expect(pace.meanWriteMs(now)).toBe(200)
  write(1, now + 60_200)
  expect(pace.meanWriteMs(now)).toBe(1)
  for (let at = 0; at < 400; at += 1) pace.tick((now += 200))
  expect(pace.meanWriteMs(now)).toBeNull()
})
