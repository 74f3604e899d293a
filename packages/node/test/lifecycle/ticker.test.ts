// When a node ticks, and what a late tick does first.
import { limits } from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { Ticker } from '../../src/lifecycle/ticker.ts'

interface Rig {
  readonly time: VirtualTime
  readonly ticker: Ticker
  readonly done: string[]
  /** Lets the clock go on for so long while nothing runs. */
  readonly stall: (ms: number) => void
}

function rig(tick: (ticker: Ticker) => void = () => {}): Rig {
  const time = new VirtualTime()
  const done: string[] = []
  let stalledMs = 0
  const clock = { ...time.clock, monotonicMs: () => time.clock.monotonicMs() + stalledMs }
  const ticker = new Ticker({
    runtime: { clock, timers: time.timers },
    late: () => done.push('late'),
    tick: () => {
      done.push('tick')
      tick(ticker)
    },
    failed: ({ message }) => done.push(message),
  })
  return { time, ticker, done, stall: (ms) => void (stalledMs += ms) }
}

test('the ticker ticks once in each heartbeat interval, and stops even if it is stopped from inside a tick', async () => {
  const { time, ticker, done } = rig(() => {
    if (done.length === 3) ticker.stop()
  })
  ticker.start()
  await time.run(3 * limits.heartbeatMs)
  expect([done, time.armed()]).toEqual([['tick', 'tick', 'tick'], 0])
})

test('a tick that is more than a heartbeat late lets pending messages be processed first', async () => {
  const { time, ticker, done, stall } = rig()
  ticker.start()
  time.timers.after(limits.heartbeatMs - 1, () => {
    stall(limits.heartbeatMs + 2)
    // What has come meanwhile is read in the turn in which the tick's timer fires.
    time.timers.after(1, () => done.push('message'))
  })
  await time.run(limits.heartbeatMs + 1)
  expect(done).toEqual(['late', 'message', 'tick'])
  ticker.stop()
})

test('a tick that throws stops the ticker', async () => {
  const { time, ticker, done } = rig(() => {
    throw new Error('a broken invariant')
  })
  ticker.start()
  await time.run(5 * limits.heartbeatMs)
  expect(done).toEqual(['tick', 'a broken invariant'])
})
