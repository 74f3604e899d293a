// Tests `getOrSet` with loaders that are slow, fail, find nothing or hang. One caller must load while the others wait, and no fill lease
// may leak.
import { checkFills, type FillOperation } from '../check/fills.ts'
import type { Violation } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import { FillCall } from './fill-call.ts'
import { drawFill, type FillPlan, staleMsOf } from './fill-plan.ts'
import { ownMs, type Worker } from './worker.ts'
import type { WorkloadClient } from '../store/client.ts'
import { requireCoverage, withEvictions, type Workload } from './workload.ts'

/** Fewer keys than clients, so that callers contend. */
const KEYS_PER_CLIENT = 2 / 3
/** Concurrent callers per client. They share the result of a load. */
const CALLERS = 2
/** The probability that the client crashes during a load's lease. */
const CRASH_PROBABILITY = 0.03
/** Background revalidation of a stale value finishes within this time, which equals two timeouts. */
const REVALIDATION_MS_MAX = 10_000
/** The timeout of the final fills. It outlasts the longest lease that a loader may have abandoned. */
const LAST_TIMEOUT_MS = 10_000
/** A node refuses writes until it has noticed that its disk has space again, and the client does not retry that refusal. */
const LAST_ATTEMPTS = 200

export const fills: Workload = {
  name: 'fills',
  about: 'getOrSet with loaders that are slow, fail or hang',
  needs: ['quorate'],
  hasShortTimeouts: true,
  simulated: { share: 0.5, clients: 3, judgesEvictions: true },
  start: async (context) => {
    const keys = Array.from({ length: Math.ceil(context.clients * KEYS_PER_CLIENT) }, (_, at) => `fill-${at}`)
    const calls = new FillCalls()
    const step = (worker: Worker): Promise<void> => {
      const { random } = worker
      const plan = drawFill(random.pick(keys), calls.nextValue(), random)
      if (plan.f === 'fill' && random.chance(CRASH_PROBABILITY))
        worker.crashAfter(random.between(0, plan.lease))
      return calls.run(worker, plan)
    }
    const bursts = {
      keys: () => keys,
      read: (worker: Worker, key: string) => calls.run(worker, { f: 'get', key }),
    }
    const clients = await context.repeat('fills', step, { workers: CALLERS, bursts })
    const history: readonly FillOperation[] = clients.history
    return {
      stop: () => clients.stop(),
      judge: async () => {
        calls.abandonOpenCalls()
        await clients.once(async (worker) => {
          for (const key of keys) {
            let last: readonly FillOperation[] = []
            for (let attempt = 0; attempt < LAST_ATTEMPTS; attempt += 1) {
              const from = history.length
              await calls.run(worker, lastFill(key, calls.nextValue()))
              last = history.slice(from)
              if (!last.some(({ error }) => error === 'DISK_FULL')) break
            }
            // With eviction enabled, the lease itself may be evicted, and then no value is stored. Acquiring a lease is enough to prove
            // that no earlier lease leaked.
            const isLoaded = last.some(isValue) || (context.evictions !== undefined && last.some(isLease))
            if (!isLoaded) calls.violate(`${key} could not be loaded at the end`, last)
          }
        })
        return [...calls.violations, ...checkFills(withEvictions(history, context))]
      },
      lacks: () => requireCoverage(history.some(isLease), 'fills', 'no client acquired a fill lease'),
    }
  },
}

/** State shared by the callers of one client. */
interface ClientCalls {
  readonly loaded: Map<unknown, number>
  /** The calls that may still write, each with the latest time at which it can do so. */
  readonly open: Map<FillCall, number>
}

/** The calls of all clients. */
class FillCalls {
  readonly violations: Violation[] = []
  readonly #clients = new Map<WorkloadClient, ClientCalls>()
  #values = 0

  /** Returns a value that has not been used before. */
  nextValue(): number {
    this.#values += 1
    return this.#values
  }

  async run({ name, client, isNear, clock, record }: Worker, plan: FillPlan): Promise<void> {
    const { loaded, open }: ClientCalls = this.#clients.get(client) ?? { loaded: new Map(), open: new Map() }
    this.#clients.set(client, { loaded, open })
    const violate = (message: string): void => this.violate(message)
    const call = new FillCall(plan, { process: name, isNear, clock, record, violate, loaded })
    if (plan.f === 'get') return call.run(cacheOf(client))
    for (const [other, overMs] of open) if (overMs < ownMs(clock)) open.delete(other)
    open.set(call, Infinity)
    await call.run(cacheOf(client))
    open.set(call, ownMs(clock) + REVALIDATION_MS_MAX)
  }

  /**
   * Records as unknown the writes that were in flight when their client crashed or was closed, because their outcome was never reported.
   */
  abandonOpenCalls(): void {
    for (const { open } of this.#clients.values())
      for (const call of open.keys()) call.recordInFlightAsUnknown()
  }

  violate(message: string, operations: readonly FillOperation[] = []): void {
    this.violations.push({ checker: 'fills', message, operations })
  }
}

const isLease = ({ leaseUntil, applied }: FillOperation): boolean => leaseUntil !== undefined && applied

/** Returns whether the operation wrote or read a real value, as opposed to a fill lease. */
const isValue = ({ type, applied, argument, seen }: FillOperation): boolean =>
  type === 'ok' && typeof (applied ? argument : seen?.value) === 'number'

const lastFill = (key: string, value: number): FillPlan => ({
  f: 'fill',
  key,
  value,
  ttl: staleMsOf(key) > 0 ? LAST_TIMEOUT_MS : undefined,
  staleWhileRevalidate: staleMsOf(key),
  lease: LAST_TIMEOUT_MS,
  timeout: LAST_TIMEOUT_MS,
  loader: { ends: 'value', afterMs: 0 },
})
