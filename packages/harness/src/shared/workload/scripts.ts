// Scripts and transactions on few hot keys, mixed with native writes and near caches.
//
// The clients do three things:
// - They increment two counters natively, by WATCH, and by scripts that may yield or fail, and read them by scripts, shared reads and near
//   caches. The history must be linearizable.
// - They send two increments in order, as a pipeline does. The second must run only directly after the first.
// - They take a lease in database 16. It must expire at its deadline, and stay gone.
//
// A third of the seeds of `scripts` and `queues`, and all seeds with `--large`, send 50 to 90 % of their programs as large ones; see
// key-group.ts. The bounds are then tiny: a part has 1 to 3 effects, a session keeps at most 24 bytes of a reply, and a fragment has 64 to
// 4,096 bytes. In half of the runs, a page over 160 bytes continues in overflow rows. A node's turn takes up to 0.5 ms, so that reads and
// faults come between two parts of a log entry, and the fault `crash-during-apply` kills nodes there. The programs run on the node's
// timers. The workload `large-calls` tests the worker thread, native large values and the real bounds, on real processes.
import { checkLinearizable } from '../check/linearizable.ts'
import type { Violation } from '../check/violation.ts'
import { checkLeaks } from './hidden-rows.ts'
import type { Operation } from '../history/history.ts'
import { GROUP_PREFIX, KeyGroup, startKeyGroup } from './key-group.ts'
import {
  callInOrder,
  callProgram,
  evalOf,
  HOT_TAGS,
  inBursts,
  paceOf,
  PINNED_DATABASE,
  PLANNED_ERROR,
  programsSimulated,
  readCounter,
  runNatively,
  stringsIn,
} from './program-calls.ts'
import { nativeKeyOf } from './tenant.ts'
import type { Step, Worker } from './worker.ts'
import { requireCoverage, withEvictions, type Load, type Workload, type WorkloadContext } from './workload.ts'

/** Clients switch to new counters this often, so that no key's history has too many unknown outcomes to check. */
const ROTATION_MS = 10_000
/** A loop of this length yields at least once. */
const LONG_LOOP = 400_000
const LEASE_MS = 200

/** Increments with a separate GET and SET, so that any write between them would be lost. */
const INCREMENT = `local count = (redis.call('GET', KEYS[1]) or 0) + 1
  for _ = 1, tonumber(ARGV[1]) do end
  redis.call('SET', KEYS[1], count)
  return count`
const FAIL = `redis.call('INCRBY', KEYS[1], 1000000) error('${PLANNED_ERROR}')`
const READ = `return tonumber(redis.call('GET', KEYS[1]))`

/**
 * KEYS[1] is a lease, and KEYS[2] remembers its deadline for ever. Returns the time and both values, or 0 for a missing one. With an
 * argument, it then takes the lease if that is free. The time is the age of KEYS[3] on the log clock, because TIME follows the wall clock,
 * and goes back when a leader finds the log clock ahead.
 */
const LEASE = `if ARGV[1] then redis.call('SET', KEYS[3], 0, 'NX', 'PX', 1e9) end
  local left = redis.call('PTTL', KEYS[3])
  local now = left < 0 and 0 or 1e9 - left
  local lease, deadline = redis.call('GET', KEYS[1]), redis.call('GET', KEYS[2])
  if ARGV[1] and not lease then
    redis.call('SET', KEYS[1], now + ARGV[1], 'PX', ARGV[1])
    redis.call('SET', KEYS[2], now + ARGV[1])
  end
  return { now, lease or 0, deadline or 0 }`

const COUNTER_PREFIXES = HOT_TAGS.map((tag) => `{${tag}}script-count-`)

const isCounter = ({ key }: Operation): boolean => key.includes('}script-count-')

export const scripts: Workload = {
  name: 'scripts',
  about: 'Lua scripts, WATCH and MULTI beside native writes: linearizable, and exactly once',
  needs: ['quorate'],
  simulated: {
    ...programsSimulated,
    extraShardBytes: 500,
    keyPrefixes: [...COUNTER_PREFIXES, 'lease', GROUP_PREFIX],
  },
  start: async (context) => {
    const steps = new ScriptWorkloadSteps()
    const keys = (): string[] =>
      COUNTER_PREFIXES.map((prefix) => `${prefix}${Math.floor(context.clock.nowMs() / ROTATION_MS)}`)
    const bursts = { keys: () => keys().map((key) => nativeKeyOf(context.tenant, key)) }
    const step: Step = (worker) => steps.step(worker, keys())
    const clients = await context.repeat('scripts', inBursts(step), { ...paceOf(context), bursts })
    const counted = (): Operation[] => clients.history.filter(isCounter)
    const group = context.hasLargePrograms === true ? await startLargePrograms(context) : null
    return {
      stop: async () => void (await Promise.all([clients.stop(), group?.stop()])),
      judge: async () => {
        await clients.once(async ({ run }) => {
          for (const key of new Set(counted().map((one) => one.key))) await run({ f: 'get', key })
        })
        const history = withEvictions(counted(), context).map(withoutPosition)
        const counters = checkLinearizable(Map.groupBy(history, ({ key }) => key))
        return [...steps.violations, ...counters, ...((await group?.judge()) ?? [])]
      },
      lacks: (during) => [
        ...requireCoverage(steps.tally['scripts answered'] > 0, 'scripts', 'no script was answered'),
        ...(group?.lacks(during) ?? []),
      ],
      tally: () => ({ ...steps.tally, ...group?.tally() }),
    }
  },
}

/** Starts the group of keys. No row of a stored reply may remain at the end. */
function startLargePrograms(context: WorkloadContext): Promise<Required<Omit<Load, 'recover'>>> {
  return startKeyGroup(context, new KeyGroup(), { ...paceOf(context), workers: 1 }, checkLeaks)
}

/**
 * A program's answer has no position, so the checker must search for an order. An eviction takes effect when it is reported, or later for
 * a near cache.
 */
function withoutPosition(operation: Operation): Operation {
  const plain = { ...operation, position: null }
  return plain.f === 'evict' ? { ...plain, type: 'info', callMs: plain.returnMs ?? 0, returnMs: null } : plain
}

class ScriptWorkloadSteps {
  readonly violations: Violation[] = []
  readonly tally = { 'scripts answered': 0, 'long scripts answered': 0, 'WATCH held': 0, 'WATCH failed': 0 }
  /** The latest deadline of a lease that an answer has shown as expired. */
  #expiredUpTo = 0

  step(worker: Worker, keys: readonly string[]): Promise<unknown> {
    const { random } = worker
    const key = random.pick(keys)
    const increment = { f: 'incr', key, argument: 1 } as const
    return random.pick<() => Promise<unknown>>([
      () => runNatively(worker, increment),
      () => runNatively(worker, { f: 'get', key }),
      () => this.#increment(worker, key),
      () => this.#increment(worker, key),
      () => this.#incrementInOrder(worker, key),
      () => Promise.all(keys.map((one) => readCounter(worker, one))),
      () => Promise.all([this.#transact(worker, key), this.#transact(worker, key)]),
      () => callProgram(worker, increment, { commands: [evalOf(FAIL, [key])] }),
      () =>
        callProgram(
          worker,
          { f: 'get', key },
          { commands: [evalOf(READ, [key])], isReadOnly: random.chance(0.7) },
        ),
      () => this.#lease(worker),
    ])()
  }

  async #increment(worker: Worker, key: string): Promise<void> {
    const isLong = worker.random.chance(0.1)
    const commands = [evalOf(INCREMENT, [key], [isLong ? LONG_LOOP : 0])]
    const { reply } = await callProgram(worker, { f: 'incr', key, argument: 1 }, { commands })
    if (reply !== undefined) this.tally[isLong ? 'long scripts answered' : 'scripts answered'] += 1
  }

  /** Both increments run in one log entry. The second must not run if the first is held back by a WATCH that fails. */
  async #incrementInOrder(worker: Worker, key: string): Promise<void> {
    const commands = [evalOf(INCREMENT, [key], [worker.random.chance(0.1) ? LONG_LOOP : 0])]
    const first = worker.random.chance(0.2) ? { commands, watchedVersion: 1 } : { commands }
    const called = await callInOrder(worker, { f: 'incr', key, argument: 1 }, [first, { commands }])
    const [before, after] = called.map(({ reply }) => reply)
    if (after === undefined || (typeof before === 'number' && after === before + 1)) return
    const message = `ordered increments of ${key} returned ${JSON.stringify([before, after])}`
    this.violations.push({ checker: 'scripts', message, operations: called.map((one) => one.operation) })
  }

  /** Reads the counter and writes it back plus one. The increment is atomic only if WATCH works. */
  async #transact(worker: Worker, key: string): Promise<void> {
    const { seen } = await runNatively(worker, { f: 'get', key })
    if (seen?.version == null) return
    const commands = [
      ['SET', key, Number(seen.value)],
      ['INCR', key],
    ]
    const { operation } = await callProgram(
      worker,
      { f: 'incr', key, argument: 1 },
      { commands, watchedVersion: seen.version },
    )
    if (operation.type === 'ok') this.tally['WATCH held'] += 1
    else if (operation.error === 'WATCH') this.tally['WATCH failed'] += 1
  }

  async #lease(worker: Worker): Promise<void> {
    const isReadOnly = worker.random.chance(0.5)
    const expiredBefore = this.#expiredUpTo
    const commands = [evalOf(LEASE, ['lease', 'lease-deadline', 'lease-clock'], isReadOnly ? [] : [LEASE_MS])]
    const spec = { f: isReadOnly ? 'get' : 'set', key: 'lease' } as const
    const { operation, reply } = await callProgram(worker, spec, {
      database: PINNED_DATABASE,
      commands,
      isReadOnly,
    })
    if (reply === undefined) return
    const [now = 0, lease = 0, deadline = 0] = stringsIn(reply).map(Number)
    if (lease === 0) this.#expiredUpTo = Math.max(this.#expiredUpTo, deadline)
    if (lease === (deadline > Math.max(now, expiredBefore) ? deadline : 0)) return
    const message = `at ${now} a script saw the lease ${lease} with the deadline ${deadline}, after ${expiredBefore} had expired`
    this.violations.push({ checker: 'scripts', message, operations: [operation] })
  }
}
