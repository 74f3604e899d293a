// The commands of all connections share the time of a turn (docs/correctness.md, rule 20).
import { setImmediate as immediate } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import { TimeSlice } from '../../src/state/time-slice.ts'
import { openSocketPort } from '../support/socket-port.ts'
import { testRuntime } from '../support/test-runtime.ts'

/** Each step of a chain takes a millisecond. `turn` resolves with the names of the chains that ran, one for each step. */
function chains() {
  let nowMs = 0
  let steps: string[] = []
  const slice = new TimeSlice({ ...testRuntime, clock: { monotonicMs: () => nowMs } })
  const start = async (name: string, count: number): Promise<void> => {
    for (let step = 0; step < count; step += 1) {
      if (slice.isOver()) await slice.next()
      nowMs += 1
      steps.push(name)
    }
  }
  const turn = async (): Promise<string> => {
    await immediate()
    const ran = steps.join('')
    steps = []
    return ran
  }
  return { start, turn }
}

it('long commands take turns, and together get one slice in each turn', async () => {
  const { start, turn } = chains()
  const ended = Promise.all(['a', 'b', 'c'].map((name) => start(name, 20)))
  const turns = [await turn(), await turn(), await turn(), await turn(), await turn()]
  expect(turns).toEqual(['a'.repeat(20), ...['b', 'c', 'b', 'c'].map((name) => name.repeat(10))])
  await ended
})

it('a short command does not wait behind a backlog of long ones', async () => {
  const { start, turn } = chains()
  const ended = Promise.all(['a', 'b', 'c'].map((name) => start(name, 50)))
  await turn()
  await turn()
  void start('s', 2)
  expect(await turn()).toMatch(/^ss/)
  await ended
})

it('the connections of a port share one slice', async () => {
  const isOver = vi.spyOn(TimeSlice.prototype, 'isOver')
  const { connect } = await openSocketPort()
  for (const { ask } of [await connect(), await connect()]) await ask('eval return 0')
  expect(new Set(isOver.mock.contexts).size).toBe(1)
  isOver.mockRestore()
})

it('a long backlog costs a bounded number of callbacks in each turn, and is resumed in order', () => {
  const due: (() => void)[] = []
  const slice = new TimeSlice({
    clock: { monotonicMs: () => 0 },
    timers: { endOfTurn: (run) => due.push(run) },
  })
  const resumed: number[] = []
  for (let at = 0; at < 5_000; at += 1) slice.wait(() => resumed.push(at))
  while (due.length > 0) {
    expect(due.length).toBeLessThan(600)
    for (const run of due.splice(0)) run()
  }
  expect(resumed).toEqual(Array.from({ length: 5_000 }, (_, at) => at))
})
