// Clients call `limit` on a few keys, more often than the limits allow.
//
// check/rate-limits.ts judges the answers. The run fails if:
// - a call that was allowed no longer counts before its window has ended, unless its key was evicted;
// - a cost is allowed although it does not fit, or refused although it fits;
// - a refused call or a retry is counted, or a call counts for longer than the precision permits. A call with an unknown outcome may count
//   once;
// - no call was allowed, or none was refused in a cluster that does not evict.
//
// The workload never changes the `max` or window of a key, and does not check `resetMs`. The properties in packages/state-machine cover
// both.
import type { OperationEvent } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { checkRateLimit, type LimitRule } from '../check/rate-limits.ts'
import { cacheOf } from './cache-of.ts'
import type { Operation } from '../history/history.ts'
import type { Step, Worker } from './worker.ts'
import { type Outcome, unanswered } from '../store/client.ts'
import { requireCoverage, withEvictions, type Workload } from './workload.ts'

interface Limit extends LimitRule {
  readonly key: string
  readonly costs: readonly number[]
}

/**
 * Half of the limits are exact, and the others merge calls into buckets. A window lasts longer than an election, so calls of the old leader
 * still count under the new one. The costs keep each entry small enough for the shards of seeds that evict.
 */
const LIMITS: readonly Limit[] = [0, 1, 2].flatMap((number) => [
  { key: `limit-exact-${number}`, max: 6, windowMs: 1_500, costs: [1, 1, 2, 3] },
  { key: `limit-merged-${number}`, max: 40, windowMs: 2_000, costs: [5, 7, 11] },
])
/** Short enough that faults often hit an allowed call between its commit and its answer, which makes the client retry. */
const THINK_MS = 3
const BURST_MAX = 3

const step: Step = (worker) => {
  const limit = worker.random.pick(LIMITS)
  return Promise.all(Array.from({ length: 1 + worker.random.below(BURST_MAX) }, () => call(worker, limit)))
}

export const limits: Workload = {
  name: 'limits',
  about: 'sliding-window rate limits that never allow more than their maximum, and count each call once',
  needs: ['quorate'],
  simulated: { judgesEvictions: true },
  start: async (context) => {
    const clients = await context.repeat('limits', step, { thinkMs: THINK_MS })
    const count = (isAllowed: boolean): number =>
      clients.history.filter(({ type, applied }) => type === 'ok' && applied === isAllowed).length
    const historyOf = ({ key }: Limit): Operation[] => clients.history.filter((one) => one.key === key)
    return {
      stop: () => clients.stop(),
      judge: async () =>
        LIMITS.flatMap((limit) => checkRateLimit(withEvictions(historyOf(limit), context), limit)),
      lacks: () => [
        ...requireCoverage(count(true) > 0, 'limits', 'no call was allowed'),
        // A cluster that evicts may remove each limit before it is reached.
        ...requireCoverage(
          count(false) > 0 || context.evictions !== undefined,
          'limits',
          'no call was refused',
        ),
      ],
      tally: () => ({ 'limit calls allowed': count(true), 'limit calls refused': count(false) }),
    }
  },
}

function call({ client, random, run }: Worker, { key, max, windowMs, costs }: Limit): Promise<Operation> {
  const cost = random.pick(costs)
  return run({ f: 'incr', key, argument: cost, ttl: windowMs }, async (): Promise<Outcome> => {
    const events: OperationEvent[] = []
    const observer = (event: OperationEvent): void => void events.push(event)
    try {
      const { allowed, remaining } = await cacheOf(client).limit(key, {
        max,
        window: windowMs,
        cost,
        observer,
      })
      const { position = null, group: shard = null } = events[0] ?? {}
      const seen = { value: remaining, version: null }
      return { type: 'ok', applied: allowed, seen, position, shard, error: null }
    } catch (error) {
      // No fault explains an invalid argument or value.
      if (!(error instanceof QuorateError) || error.code.endsWith('_INVALID')) throw error
      return unanswered(error.outcome === 'not-done' ? 'fail' : 'info', error.code)
    }
  })
}
