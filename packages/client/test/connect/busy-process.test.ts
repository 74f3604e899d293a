import { createSeededRandom, type Network, type Timers, VirtualTime } from '@quorate/runtime'
import { expect, it, vi } from 'vitest'
import { connect } from '../../src/index.ts'

it('a client whose own turns take two seconds keeps its first dial for the five round trips of a handshake', async () => {
  const time = new VirtualTime()
  const timers: Timers = { ...time.timers, after: (ms, run) => time.timers.after(Math.max(ms, 2_000), run) }
  const close = vi.fn<() => void>()
  const network: Network = {
    dial: (remote) => ({ remote, isReached: true, bufferedBytes: 0, send: () => {}, close }),
    listen: () => expect.unreachable(),
  }
  const clock = { monotonicMs: () => time.nowMs, wallMs: () => time.nowMs }
  await connect('n1:7400', { lazy: true, runtime: { clock, timers, network, random: createSeededRandom(1) } })
  await time.run(12_000)
  expect(close).not.toHaveBeenCalled()
  await time.run(10_000)
  expect(close).toHaveBeenCalledOnce()
})
