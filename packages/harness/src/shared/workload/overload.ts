// Runs more clients than the store can serve at once. The store must refuse or throttle some of them and otherwise remain stable.
import type { NodeStatus } from '@quorate/node'
import { timeUntilServed } from './probe.ts'
import { isQuorate } from '../store/quorate-client.ts'
import type { Operation } from '../history/history.ts'
import type { WorkloadShape } from '../history/plan.ts'
import { findElections, spreadLeaders } from './elections.ts'
import { startKeyed } from './keyed.ts'
import { LongValues } from './long-values.ts'
import { requireCoverage, type Workload, type WorkloadContext } from './workload.ts'

const CLIENT_MULTIPLIER = 32
/**
 * The value length. It puts 28 MiB in flight across all clients, more than the 20 MiB that a Quorate shard queues.
 *
 * Longer strings would each get their own V8 heap pages, making the clients slower than the store. That would distort the recovery probe,
 * which runs in the clients' process.
 */
const LENGTH = 114_688
/** The timeout of each operation. The client retries refused attempts until it expires. */
const TIMEOUT_MS = 2_000
/** All keys must be available again within this time after the load stops. */
const SERVED_MS_MAX = 5_000

const shape: WorkloadShape = {
  registerKeys: 64,
  // The hash tag puts all keys on one shard, because one queue fills up sooner than four.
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
  whyNotSimulated: 'work takes no time on a simulated node',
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

/**
 * Returns true if a node has throttled a client for a long time. With fair queuing, an overloaded node may still serve every request in
 * time and refuse none.
 */
async function hasThrottled(context: WorkloadContext): Promise<boolean> {
  if (context.leaders === undefined) return false
  const client = await context.connect()
  const reports = isQuorate(client) ? await client.cache.status() : []
  await client.close()
  return reports.some(({ status }) => ((status as NodeStatus | null)?.heldClients.length ?? 0) > 0)
}

/** The error codes of an overloaded store. LATE means that a write reached the log after its deadline. */
const refusals: ReadonlySet<string | null> = new Set(['OVERLOADED', 'LATE', 'TIMEOUT'])

const isRefusal = ({ type, error }: Operation): boolean => type === 'fail' && refusals.has(error)
