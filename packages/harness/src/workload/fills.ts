// `getOrSet` with loaders that are slow, fail, find nothing or never end: one loads, the others wait, and no lease stays.
import { checkFills } from '../check/fills.ts'
import type { Violation } from '../check/violation.ts'
import { realClock } from './real-clock.ts'
import { drawFill } from '../simulation/fill-mix.ts'
import { CHANCE_MAX, SeededRandom } from '../simulation/seeded-random.ts'
import { FillCall, type FillOperation } from './fill-call.ts'
import type { FillPlan } from './fill-plan.ts'
import { cacheOf } from './cache-of.ts'
import type { Workload } from './workload.ts'

/** Few, so that callers meet. */
const KEYS = 6
/** In one client, where they share what one of them loads. */
const CALLERS = 2
const THINK_MS = 50
/** The longest lease that a loader may have left is over by then. */
const LAST_TIMEOUT_MS = 10_000

export const fills: Workload = {
  name: 'fills',
  about: 'getOrSet with loaders that are slow, fail or never end',
  needs: ['quorate'],
  start: async (context) => {
    const operations: FillOperation[] = []
    const violations: Violation[] = []
    const calls: FillCall[] = []
    const chance = new SeededRandom(Math.floor(context.random.next() * CHANCE_MAX), 'fills')
    const begin = (plan: FillPlan, process: string, loaded = new Map<unknown, number>()): FillCall => {
      const call = new FillCall(plan, {
        process,
        clock: realClock,
        record: (operation) => {
          operations.push(operation)
          context.record(operation)
        },
        violate: (message) => void violations.push({ checker: 'fills', message, operations: [] }),
        loaded,
      })
      calls.push(call)
      return call
    }
    const clients = await context.repeat(
      'fills',
      async ({ name, client }) => {
        const loaded = new Map<unknown, number>()
        const callers = Array.from({ length: CALLERS }, (_, at) => {
          const plan = { ...drawFill(calls.length + 1, chance), key: `fills-${chance.below(KEYS)}` }
          return begin(plan, `${name}.${at + 1}`, loaded).run(cacheOf(client))
        })
        await Promise.all(callers)
      },
      { thinkMs: THINK_MS },
    )
    return {
      stop: () => clients.stop(),
      judge: async () => {
        // What loads behind a stale value has ended with its client, and nobody heard how.
        for (const call of calls) call.lost()
        const client = await context.connect()
        for (let at = 0; at < KEYS; at += 1) {
          const key = `fills-${at}`
          const from = operations.length
          await begin(lastFill(key, calls.length + 1), 'fills-0').run(cacheOf(client))
          if (operations.slice(from).some(isValue)) continue
          violations.push({
            checker: 'fills',
            message: `${key} could not be loaded at the end`,
            operations: [],
          })
        }
        await client.close()
        return [...violations, ...checkFills(operations)]
      },
      lacks: () =>
        operations.some(({ leaseUntil, applied }) => leaseUntil !== undefined && applied)
          ? []
          : [{ by: 'fills', message: 'nobody had anything to load', operations: [] }],
    }
  },
}

/** Returns whether the operation wrote or showed a value that somebody loaded. */
const isValue = ({ type, applied, argument, seen }: FillOperation): boolean =>
  type === 'ok' && typeof (applied ? argument : seen?.value) === 'number'

const lastFill = (key: string, value: number): FillPlan => ({
  f: 'fill',
  key,
  value,
  ttl: undefined,
  staleWhileRevalidate: 0,
  lease: LAST_TIMEOUT_MS,
  timeout: LAST_TIMEOUT_MS,
  loader: { ends: 'value', afterMs: 0 },
})
