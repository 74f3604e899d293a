import { expect, test, vi } from 'vitest'
import { startHandshakeTimer, type Timers, VirtualTime } from '../src/index.ts'

test.each([
  ['on time in a process with short turns', 0, 1_500],
  ['after ten turns in a process with long turns', 2_000, 20_000],
])('a handshake times out %s, unless its timer is cancelled', async (_, turnMs, dueMs) => {
  const time = new VirtualTime()
  const timers: Timers = { ...time.timers, after: (ms, run) => time.timers.after(Math.max(ms, turnMs), run) }
  const timedOut = vi.fn<() => void>()
  startHandshakeTimer(timers, 1_500, timedOut)
  const other = startHandshakeTimer(timers, 1_500, timedOut)
  await time.run(dueMs - 1)
  other.cancel()
  expect(timedOut).not.toHaveBeenCalled()
  await time.run(1)
  expect(timedOut).toHaveBeenCalledOnce()
})
