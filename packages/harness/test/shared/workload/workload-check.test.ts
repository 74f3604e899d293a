// A workload of one's own is checked by default, and is called linearizable only if all its answers were checked.
import { createSeededRandom, VirtualTime } from '@quorate/runtime'
import path from 'node:path'
import { expect, test } from 'vitest'
import { resolvePlugins } from '../../../src/shared/command-line/resolve-plugin.ts'
import type { Load, Operation, Workload, WorkloadContext } from '../../../src/index.ts'
import type { Outcome } from '../../../src/shared/store/client.ts'
import { openContext } from '../../../src/shared/workload/context.ts'
import type { Step, WorkerClock } from '../../../src/shared/workload/worker.ts'
import { WorkloadCheck } from '../../../src/shared/workload/workload-check.ts'
import { type Bugs, MemoryStore } from '../../support/memory-store.ts'

async function judged(start: Workload['start'], bugs: Bugs = {}) {
  const time = new VirtualTime()
  const clock: WorkerClock = {
    nowMs: () => time.nowMs,
    sleep: (delayMs) => new Promise((resolve) => void time.timers.after(delayMs, resolve)),
  }
  const store = new MemoryStore(clock, bugs)
  const { context } = openContext({
    store: {},
    machines: [],
    clients: 3,
    random: createSeededRandom(1),
    clock,
    connect: async () => store.connect(),
    record: () => {},
  })
  const check = new WorkloadCheck('mine', context)
  const load = await time.until(start(check.context))
  await time.until(clock.sleep(300))
  await time.until(load.stop())
  const violations = await time.until(check.judge(load))
  return { messages: violations.map(({ message }) => message), isLinearizable: check.isLinearizable() }
}

/** Each read of a key returns what its first read returned. */
function staleReads(): Bugs {
  const first = new Map<string, Outcome>()
  return {
    execute: ({ f, key }, rightly) => {
      if (f !== 'get') return rightly()
      const outcome = first.get(key) ?? rightly()
      first.set(key, outcome)
      return outcome
    },
  }
}

const writeAndRead: Step = async ({ run, random }) => {
  await run({ f: 'set', key: 'k', argument: random.below(5) })
  await run({ f: 'get', key: 'k' })
}

type Judge = (context: WorkloadContext, history: readonly Operation[]) => unknown

const withJudge =
  (judge: Judge): Workload['start'] =>
  async (context) => {
    const clients = await context.repeat('mine', writeAndRead)
    return { stop: () => clients.stop(), judge: async () => judge(context, clients.history) } as Load
  }

test.each<[string, Workload['start']]>([
  ['has no judge', (context) => context.repeat('mine', writeAndRead)],
  ['calls the check', withJudge((context) => context.checkLinearizable())],
  ['calls the check and drops its result', withJudge((context) => void context.checkLinearizable())],
])('a workload that %s passes a correct store, and finds stale reads', async (_, start) => {
  expect(await judged(start)).toEqual({ messages: [], isLinearizable: true })
  expect(await judged(start, staleReads())).toEqual({
    messages: ['k is not linearizable'],
    isLinearizable: false,
  })
})

test.each<[string, Judge]>([
  ['nothing', () => []],
  [
    'only the writes',
    (context, history) => context.checkLinearizable(history.filter(({ applied }) => applied)),
  ],
])('a workload whose judge checks %s is not called linearizable', async (_, judge) => {
  expect(await judged(withJudge(judge), staleReads())).toEqual({ messages: [], isLinearizable: false })
})

test('a workload without a judge does not pass if it has recorded no answer', async () => {
  expect(await judged((context) => context.repeat('mine', async () => {}))).toEqual({
    messages: [expect.stringContaining('no answer to check')],
    isLinearizable: false,
  })
})

test('a correct store is not blamed for a time to live that the checker cannot read', async () => {
  const step: Step = async ({ run }) => {
    const write = await run({ f: 'set', key: 'k', argument: 1, ttl: 5_000 })
    // The client takes such a duration from a workload in JavaScript, but the store of this test does not.
    Object.assign(write, { ttl: '5s' })
    await run({ f: 'get', key: 'k' })
  }
  expect(await judged((context) => context.repeat('mine', step, { count: 1 }))).toEqual({
    messages: [expect.stringContaining('k could not be checked: a ttl must be')],
    isLinearizable: false,
  })
})

test('an eviction that the workload records explains a miss', async () => {
  const step: Step = async ({ name: key, client, run, record, clock }) => {
    const write = await run({ f: 'set', key, argument: 1 })
    const { position } = await client.execute({ f: 'del', key, argument: null, expectedVersion: null })
    record({ ...write, f: 'evict', argument: null, seen: null, position, returnMs: clock.nowMs() })
    await run({ f: 'get', key })
  }
  expect(await judged((context) => context.repeat('mine', step))).toEqual({
    messages: [],
    isLinearizable: true,
  })
})

test('the example fresh-reads.mjs passes a correct store, and finds stale reads', async () => {
  const file = path.resolve(import.meta.dirname, '../../../../../docs/examples/harness/fresh-reads.mjs')
  const [example] = (await resolvePlugins<Workload>('workload', file, [])) as [Workload]
  const start: Workload['start'] = (context) => example.start(context)
  expect(await judged(start)).toEqual({ messages: [], isLinearizable: true })
  expect((await judged(start, staleReads())).messages[0]).toMatch(/^fresh-\d is not linearizable$/)
})
