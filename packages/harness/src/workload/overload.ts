// More clients than the store can serve at once: it has to refuse some or hold them back, and to stay as it is otherwise.
import type { NodeStatus } from '@quorate/node'
import { timeUntilServed } from '../trial/probe.ts'
import { isQuorate } from './cache-of.ts'
import type { Operation } from './history.ts'
import type { WorkloadShape } from './plan.ts'
import { findElections, spreadLeaders } from './elections.ts'
import { startKeyed } from './keyed.ts'
import { LongValues } from './long-values.ts'
import { requireCoverage, type Workload, type WorkloadContext } from './workload.ts'

const CLIENT_MULTIPLIER = 32
/**
 * All clients together write 28 MiB at once, more than the 20 MiB that a shard of Quorate lets wait. V8 gives longer strings pages of their
 * own, which takes the clients more time than the store needs for a write: the probe, in their process, would measure that.
 */
const LENGTH = 114_688
/** An operation may take this long. Until then the client tries again what is refused. */
const TIMEOUT_MS = 2_000
/** After the load. */
const SERVED_MS_MAX = 5_000

const shape: WorkloadShape = {
  registerKeys: 64,
  // One shard has all keys, as a queue is full sooner than four.
  suffix: '.{overload}',
  counterKeys: 0,
  thinkMsMean: 1,
  weights: { get: 1, set: 8, del: 1 },
}

export const overload: Workload = {
  name: 'overload',
  about:
    'more clients than can be served at once: some are throttled or refused, and the cluster stays stable',
  needs: ['quorate'],
  overloads: true,
  start: async (context) => {
    const leading = await spreadLeaders(context)
    const load = await startKeyed(context, 'overload', shape, {
      count: context.clients * CLIENT_MULTIPLIER,
      values: new LongValues(() => LENGTH),
      wrap: (client) => ({
        ...client,
        execute: (planned) => client.execute({ ...planned, timeout: TIMEOUT_MS }),
      }),
    })
    let servedMs = 0
    let wasOverloaded = false
    return {
      ...load,
      judge: async () => {
        servedMs = await timeUntilServed(() => context.connect(), SERVED_MS_MAX, context.clock)
        wasOverloaded = load.history.some(isRefusal) || (await hasThrottled(context))
        return load.judge()
      },
      lacks: (seen) => [
        ...findElections(seen, leading),
        ...requireCoverage(wasOverloaded, 'overload', 'the store refused nothing: it was not overloaded'),
        ...requireCoverage(
          servedMs < SERVED_MS_MAX,
          'overload',
          `some keys are still unavailable ${SERVED_MS_MAX} ms after the load stopped`,
        ),
      ],
    }
  },
}

/** Returns true if a node has throttled a client for a long time. With fair queuing, overload need not cause any refusal. */
async function hasThrottled(context: WorkloadContext): Promise<boolean> {
  if (context.leaders === undefined) return false
  const client = await context.connect()
  const reports = isQuorate(client) ? await client.cache.status() : []
  await client.close()
  return reports.some(({ status }) => ((status as NodeStatus | null)?.heldClients?.length ?? 0) > 0)
}

/** The error codes of an overloaded store. A write that reaches the log after its deadline is LATE. */
const refusals: ReadonlySet<string | null> = new Set(['OVERLOADED', 'LATE', 'TIMEOUT'])

const isRefusal = ({ type, error }: Operation): boolean => type === 'fail' && refusals.has(error)
