import { expect, test } from 'vitest'
import { SkippableTime } from '../../src/real/skippable-time.ts'

test('a timer is in the foreground only while it keeps the process alive, and a background timer never is', () => {
  const time = new SkippableTime()
  const timers = [time.foreground.after(60_000, () => {}), time.background.after(60_000, () => {})]
  const isWaitedFor = timers.flatMap((timer) =>
    [true, false].map((keepsAlive) => {
      timer.keepAlive?.(keepsAlive)
      return time.untilForegroundMs() < Infinity
    }),
  )
  for (const timer of timers) timer.cancel()
  expect(isWaitedFor).toEqual([true, false, false, false])
})
