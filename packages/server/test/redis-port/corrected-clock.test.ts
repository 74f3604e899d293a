import { expect, it } from 'vitest'
import { CorrectedClock } from '../../src/redis-port/corrected-clock.ts'

const HOUR_MS = 3_600_000

function open() {
  const time = { wallMs: 10 * HOUR_MS }
  const clock = new CorrectedClock({ wallMs: () => time.wallMs, monotonicMs: () => 7 })
  const check = (...readings) => readings.forEach((aheadMs) => clock.check(aheadMs))
  return { time, clock, check }
}

it('follows a step of all clocks at once, although the peers report the old time at first', () => {
  const { time, clock, check } = open()
  time.wallMs -= HOUR_MS
  check(-HOUR_MS, -HOUR_MS)
  expect(clock.now()).toBe(9 * HOUR_MS)
})

it("shows the majority's time while its own clock stays wrong, while no majority reports, and when its clock is set right", () => {
  const { time, clock, check } = open()
  check(...Array(5).fill(HOUR_MS), null)
  expect(clock.now()).toBe(9 * HOUR_MS)
  time.wallMs -= HOUR_MS
  expect(clock.now()).toBe(9 * HOUR_MS)
  check(0)
  time.wallMs += 1
  expect(clock.now()).toBe(9 * HOUR_MS + 1)
})
