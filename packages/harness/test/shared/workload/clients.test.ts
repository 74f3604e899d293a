// The driver of load, in a world whose store answers when the test says so.
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { SeededRandom } from '../../../src/shared/seeded-random.ts'
import { ClientGroup, type ClientsOptions, type ClientWorld } from '../../../src/shared/workload/clients.ts'
import type { Step } from '../../../src/shared/workload/worker.ts'
import { unanswered, type WorkloadClient } from '../../../src/shared/store/client.ts'

const ANSWER_MS = 100
const get: Step = ({ run }) => run({ f: 'get', key: 'a' })

function open(step: Step, options: ClientsOptions = {}) {
  const time = new VirtualTime()
  const sleep = (delayMs: number) => new Promise<void>((resolve) => void time.timers.after(delayMs, resolve))
  const seen = { isReachable: true, closed: [] as string[], crashed: [] as string[], errors: [] as unknown[] }
  const connection = (name: string): WorkloadClient => ({
    execute: () => sleep(ANSWER_MS).then(() => unanswered('fail', 'REFUSED')),
    close: async () => void seen.closed.push(name),
  })
  const world: ClientWorld = {
    spawn: (name) => ({
      name,
      isNear: false,
      host: null,
      clock: { nowMs: () => time.nowMs, sleep },
      random: new SeededRandom(1, name),
      connect: async () => (seen.isReachable ? connection(name) : null),
      think: sleep,
      crash: () => void seen.crashed.push(name),
    }),
    record: () => {},
    failed: (error) => void seen.errors.push(error),
  }
  const group = new ClientGroup(world, 'c', step, { count: 1, ...options })
  const outcomes = (): string[] => group.history.map(({ process, type }) => `${process} ${type}`)
  return { time, seen, group, outcomes }
}

it('stopping a client group waits for the operation in flight, but not for the think time after it', async () => {
  const { time, seen, group, outcomes } = open(get, { thinkMs: 60_000, workers: 2 })
  await group.start()
  await time.until(group.stop())
  expect(time.nowMs).toBe(ANSWER_MS)
  expect(outcomes()).toEqual(['c-1.1 fail', 'c-1.2 fail'])
  expect(seen.closed).toEqual(['c-1'])
})

it('a crashed client leaves its operation unknown, records nothing afterwards, and is replaced', async () => {
  const { time, seen, group, outcomes } = open((worker) => {
    if (worker.name === 'c-1') worker.crashAfter(ANSWER_MS / 2)
    return get(worker)
  })
  await group.start()
  await time.run(ANSWER_MS)
  await time.until(group.stop())
  expect(seen.crashed).toEqual(['c-1'])
  expect(outcomes()).toEqual(['c-1 info', 'c-2 fail'])
  expect(group.history[0]).toMatchObject({ callMs: 0, returnMs: null, error: 'CLIENT_CRASHED' })
})

it('no client crashes after its group was stopped, because stop would wait for that client forever', async () => {
  const { time, seen, group } = open((worker) => {
    worker.crashAfter(ANSWER_MS / 2)
    return get(worker)
  })
  await group.start()
  await time.until(group.stop())
  expect(seen.crashed).toEqual([])
})

it('a client that cannot connect does not block the start of its group, and retries', async () => {
  const { time, seen, group, outcomes } = open(get)
  seen.isReachable = false
  await group.start()
  await time.run(1_000)
  expect(outcomes()).toEqual([])
  seen.isReachable = true
  await time.run(1.5 * ANSWER_MS)
  expect(outcomes()).toEqual(['c-1 fail'])
})

it('an error that a workload step throws is reported at once, and stop rejects with it too', async () => {
  const mistake = new Error('a mistake')
  const { time, seen, group } = open(() => {
    throw mistake
  })
  await group.start()
  await time.run(1)
  expect(seen.errors).toEqual([mistake])
  await expect(group.stop()).rejects.toBe(mistake)
})

it('the history includes the operations of the client that makes the final reads', async () => {
  const { time, seen, group, outcomes } = open(get, { count: 0 })
  await time.until(group.once(get))
  expect(outcomes()).toEqual(['c-0 fail'])
  expect(seen.closed).toEqual(['c-0'])
})
