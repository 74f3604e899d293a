// The order in which waiting reads start (rule 54). Time is a counter, and each read takes one unit of it.
import { acceptPriority, TurnBudget } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { CAPACITY_ALONE } from '../../src/fairness/scheduler.ts'
import { RequestThrottle } from '../../src/server/native/request-throttle.ts'
import { ProgramExecutor, SLICE_WORK } from '../../src/shard/programs/program-executor.ts'
import { ReadBacklog } from '../../src/shard/read-backlog.ts'
import { bareFairQueuing } from '../support/bare-fair-queuing.ts'
import type { ReadWaiter } from '../../src/base/read-waiter.ts'

it('each read ends once, starts only while its client waits, and is refused only afterwards', async () => {
  const flow = fc.nat(2)
  const step = fc.record({
    action: fc.constantFrom('add', 'add', 'add', 'take', 'rotate', 'close'),
    flow,
    remainingMs: fc.option(fc.nat(20), { nil: undefined }),
  })
  const property = fc.property(fc.array(step, { size: 'medium' }), (steps) => {
    let now = 0
    const backlog = new ReadBacklog()
    const connections = [0, 1, 2].map(() => ({ isClosed: false, now: () => now }))
    const open = new Set<ReadWaiter>()
    const end = (waiter: ReadWaiter, isWanted: boolean): void => {
      const { connection, arrivedAt, remainingMs = Infinity } = waiter
      expect([open.delete(waiter), !connection.isClosed && now <= arrivedAt + remainingMs]).toEqual([
        true,
        isWanted,
      ])
    }
    const take = (): void => {
      const read = backlog.take()
      if (read !== null) end(read.waiter, true)
      expect([backlog.count, read === null ? 0 : open.size]).toEqual([open.size, open.size])
    }
    for (const { action, flow: at, remainingMs } of steps) {
      now += 1
      const waiter = { connection: connections[at], arrivedAt: now, remainingMs }
      if (action === 'take') take()
      else if (action === 'rotate') backlog.rotate()
      else if (action === 'close') {
        connections[at].isClosed = true
        connections[at] = { isClosed: false, now: () => now }
      } else {
        open.add(waiter)
        backlog.add(at, { waiter, refused: () => end(waiter, false) })
      }
    }
    while (open.size > 0) take()
  })
  await fc.assert(property)
})

/** A queue that starts one read in each step. */
type Queue = (started: (waiter: ReadWaiter) => void) => { add(waiter: ReadWaiter): void; step(): void }

function manualExecutor() {
  const due: (() => void)[] = []
  const budget = new TurnBudget({ endOfTurn: (run) => void due.push(run) })
  const executor = new ProgramExecutor({ budget, isStopped: false }, acceptPriority)
  const step = (): void => {
    for (const run of due.splice(0)) run()
  }
  return { executor, step }
}

const programs: Queue = (started) => {
  const { executor, step } = manualExecutor()
  return {
    add: (waiter) =>
      executor.scheduleRead(1, { waiter, refused: () => {}, run: () => (started(waiter), SLICE_WORK) }),
    step,
  }
}

const fairQueue: Queue = (started) => {
  let serve = (): void => {}
  const queue = bareFairQueuing({ turn: { at: (_, work) => (serve = work) } }).open('client')
  const throttle = new RequestThrottle(queue, { shard: () => ({ isLeader: true }) }, null, {
    begin: (arrival, ticket) => (started(arrival), throttle.replied(ticket, 'program', null)),
    overloaded: () => {},
  })
  queue.flow.begin(CAPACITY_ALONE - 1)
  const request = { type: 'program', section: { group: 1 } }
  return {
    add: (waiter) => throttle.arrive({ ...waiter, request, bytes: 0 }),
    step: () => (serve(), throttle.endReplied()),
  }
}

const TIMEOUT = 100
const WAY_BACK = 5

/** Returns how many reads are answered in time within 1,000 steps. */
function goodput(create: Queue, arrivalsAt: (now: number) => number): number {
  let [now, answered] = [0, 0]
  const connection = { isClosed: false, now: () => now }
  const queue = create(({ arrivedAt }) => {
    expect(now - arrivedAt).toBeLessThanOrEqual(TIMEOUT)
    if (now + WAY_BACK - arrivedAt <= TIMEOUT) answered += 1
  })
  for (; now < 1_000; now += 1) {
    for (let left = arrivalsAt(now); left > 0; left -= 1)
      queue.add({ connection, arrivedAt: now, remainingMs: TIMEOUT })
    queue.step()
  }
  return answered
}

const queues = Object.entries({ 'the queue of programs': programs, 'the fair queue': fairQueue })

it.each(queues)('%s keeps its rate of timely answers at three times its capacity', (_, queue) => {
  expect(goodput(queue, () => 3)).toBeGreaterThan(980)
})

it.each(queues)('%s serves a burst that just fits into its timeout, also after an overload', (_, queue) => {
  const overload = goodput(queue, (now) => (now === 0 ? 300 : 0))
  expect(goodput(queue, (now) => ({ 0: 300, 500: 95 })[now] ?? 0)).toBe(overload + 95)
})

it('a queue of heavy reads holds up neither the reads of another slot nor writes', () => {
  const { executor, step } = manualExecutor()
  const ran: string[] = []
  const task = (name: string, work: number) => () => (ran.push(name), work)
  for (let left = 50; left > 0; left -= 1) executor.scheduleRead(1, { run: task('heavy', SLICE_WORK) })
  for (let left = 3; left > 0; left -= 1) executor.scheduleRead(2, { run: task('small', 10) })
  executor.schedule(task('write', 10))
  for (let left = 3; left > 0; left -= 1) step()
  expect(ran.join(' ')).toBe('heavy heavy write small small small heavy')
})

it('a backlog of programs waits while connections are accepted, and then goes on', () => {
  const { executor, step } = manualExecutor()
  let runs = 0
  for (let count = 0; count < 2; count += 1) executor.schedule(() => ((runs += 1), SLICE_WORK))
  const isDeferring = vi.spyOn(acceptPriority, 'isDeferring', 'get').mockReturnValue(true)
  const defer = vi.spyOn(acceptPriority, 'defer').mockReturnValue()
  onTestFinished(() => void vi.restoreAllMocks())
  step()
  step()
  expect(runs).toBe(1)
  isDeferring.mockReturnValue(false)
  defer.mock.calls[0][0]()
  step()
  expect(runs).toBe(2)
})
