// Each workload passes a right store, and finds one that breaks exactly what the workload is for.
import { createSeededRandom, VirtualTime } from '@quorate/runtime'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { HostRuntime } from '../../../src/shared/lab/client-host.ts'
import { openContext } from '../../../src/shared/workload/context.ts'
import type { Workload } from '../../../src/shared/workload/workload.ts'
import { WorkloadCheck } from '../../../src/shared/workload/workload-check.ts'
import type { RunEvents } from '../../../src/shared/history/run-events.ts'
import { workloads } from '../../../src/shared/workload/workloads.ts'
import type { Operation } from '../../../src/shared/history/history.ts'
import type { PlannedOperation } from '../../../src/shared/history/plan.ts'
import type { WorkerClock } from '../../../src/shared/workload/worker.ts'
import type { Outcome } from '../../../src/shared/store/client.ts'
import { type Bug, type Bugs, MemoryStore } from '../../support/memory-store.ts'

const OPERATIONS = 800
const CLIENTS = 16
const BUDGET_MS = 60_000
const noFaults: RunEvents = { faults: [], leaders: [] }

/** Returns a flaw that meets one operation in four of this kind. */
function sometimes(f: PlannedOperation['f'], bug: Bug): Bugs {
  let count = 0
  return {
    execute: (planned, rightly, store) => {
      if (planned.f !== f) return rightly()
      count += 1
      return count % 4 === 0 ? bug(planned, rightly, store) : rightly()
    },
  }
}

const refuse = (): Outcome => ({
  type: 'fail',
  applied: false,
  seen: null,
  position: null,
  shard: null,
  error: 'OVERLOADED',
})

const forget: Bug = ({ key }, rightly, store) => {
  const before = store.entries.get(key)
  const outcome = rightly()
  if (before === undefined) store.entries.delete(key)
  else store.entries.set(key, before)
  return outcome
}

/** Answers with what was there when the key was read first. */
function past(): Bug {
  const first = new Map<string, Outcome>()
  return ({ key }, rightly) => {
    const outcome = first.get(key) ?? rightly()
    first.set(key, outcome)
    return outcome
  }
}

const broken: readonly (readonly [workload: string, what: string, Bugs])[] = [
  ['register', 'loses acknowledged writes', sometimes('set', forget)],
  [
    'cas',
    'applies a conditional set whose condition is false',
    sometimes('cas', (planned, _, store) => store.execute({ ...planned, f: 'set' })),
  ],
  [
    'counter',
    'applies an increment twice',
    sometimes('incr', (_, rightly) => {
      rightly()
      return rightly()
    }),
  ],
  [
    'deadlines',
    'keeps keys beyond their time to live',
    sometimes('set', (planned, _, store) => store.execute({ ...planned, ttl: (planned.ttl ?? 0) + 100 })),
  ],
  ['readers', 'returns overwritten values', sometimes('get', past())],
  [
    'windows',
    'restarts the window with each increment',
    sometimes('incr', ({ key, ttl }, rightly, store) => {
      const outcome = rightly()
      const entry = store.entries.get(key)
      if (entry !== undefined)
        store.entries.set(key, { ...entry, expiresAt: (outcome.position?.t ?? 0) + (ttl ?? 0) })
      return outcome
    }),
  ],
  ['set', 'leaves elements out of scans', { hides: (key) => key.endsWith('7') }],
  // One key alone may be deleted whenever a scan comes by.
  ['scan', 'leaves keys out of scans', { hides: (key) => key.startsWith('key-') }],
  ['watch', 'hides one change in a hundred from its watchers', { mutes: (version) => version % 100 === 0 }],
  ['transfers', 'applies a part of a transaction', { tears: (key) => key.endsWith('3') }],
  ['fills', 'lets two callers load at once', { ignoresLeases: true }],
  ['locks', 'takes a lock from its holder without notice', { takesLocksAfterMs: 100 }],
  ['locks', 'forgets waiters', { forgetsWaiters: true }],
  [
    'large',
    'truncates long values',
    {
      execute: (planned, rightly) => {
        const outcome = rightly()
        const { seen } = outcome
        const value = typeof seen?.value === 'string' ? seen.value.slice(0, 900_000) : null
        return planned.f === 'get' && seen !== null ? { ...outcome, seen: { ...seen, value } } : outcome
      },
    },
  ],
  [
    'overload',
    'applies writes that it has refused',
    sometimes('set', (_, rightly) => {
      rightly()
      return refuse()
    }),
  ],
  ['mixed', 'loses acknowledged deletions', sometimes('del', forget)],
  ['long-keys', 'loses acknowledged writes', sometimes('set', forget)],
  ['combined', 'returns overwritten values', sometimes('get', past())],
  ['combined', 'reports no positions', { execute: (_, rightly) => ({ ...rightly(), position: null }) }],
]

function named(name: string): Workload {
  const workload = workloads.find((one) => one.name === name)
  if (workload === undefined) throw new Error(`there is no workload ${name}`)
  return workload
}

async function findings(workload: Workload, bugs: Bugs): Promise<readonly string[]> {
  const time = new VirtualTime()
  const clock: WorkerClock = {
    nowMs: () => time.nowMs,
    sleep: (delayMs) => new Promise((resolve) => void time.timers.after(delayMs, resolve)),
  }
  const store = new MemoryStore(clock, bugs)
  const history: Operation[] = []
  const { context, check } = openContext({
    store: {},
    machines: [],
    // Overload multiplies them.
    clients: workload.name === 'overload' ? 1 : CLIENTS,
    random: createSeededRandom(1),
    clock,
    // Clients of this store use no network.
    runtime: () => ({ clock: time.clock, timers: time.timers, random: createSeededRandom(1) }) as HostRuntime,
    connect: async () => store.connect(),
    record: (operation) => void history.push(operation),
  })
  const workloadCheck = new WorkloadCheck(workload.name, context)
  const load = await time.until(workload.start(workloadCheck.context))
  expect(await time.run(BUDGET_MS, () => history.length >= OPERATIONS)).toBe(true)
  check()
  await time.until(load.stop())
  const violations = await time.until(workloadCheck.judge(load))
  return [...violations, ...(load.lacks?.(noFaults) ?? [])].map(({ message }) => message)
}

/** The memory store has no tags, programs or rate limits, so other files run those workloads on a simulated or real cluster. */
const names = workloads
  .map(({ name }) => name)
  .filter(
    (name) =>
      ![
        'loads',
        'tags',
        'scripts',
        'queues',
        'evicting-database',
        'field-expiry',
        'refusing-cache',
        'kept-entries',
        'consumer-groups',
        'long-strings',
        'contention',
        'stored-replies',
        'limits',
        'large-calls',
        'tracking',
        'resends',
        'buffers',
        'whole-commands',
        'serial-order',
        'write-order',
        'removals',
        'bank',
      ].includes(name),
  )

it('each workload has a test with a broken store', () => {
  expect(new Set(broken.map(([name]) => name))).toEqual(new Set(names))
})

it.each(names)('the workload %s accepts a correct store', async (name) => {
  // A store that refuses nothing was not overloaded.
  const bugs = name === 'overload' ? sometimes('set', refuse) : {}
  expect(await findings(named(name), bugs)).toEqual([])
})

it.each(broken)('the workload %s detects a store that %s', async (name, _, bugs) => {
  expect(await findings(named(name), bugs)).not.toEqual([])
})

it('the example workload of the guide accepts a correct store, and detects a store that loses writes', async () => {
  const guide = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8')
  const [, code = ''] = /```js\n(\/\*\* @type.*?)```/s.exec(guide) ?? []
  const { workload } = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as {
    workload: Workload
  }
  expect(await findings(workload, {})).toEqual([])
  expect(await findings(workload, sometimes('set', forget))).not.toEqual([])
})
