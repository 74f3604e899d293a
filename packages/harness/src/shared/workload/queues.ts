// Job queues in a pinned database, beside collections that are deleted, overwritten, expired and evicted.
//
// The clients do three things:
// - They push to a list, a sorted set and a stream in database 16, and pop with a receipt. Each confirmed element must be popped exactly
//   once, and none may be overtaken.
// - They grow lists, sets and hashes, which are also renamed. Each read must show a whole collection.
// - They delete all collections at the end. The shards must then hold no more rows than a scan shows. Scans also hide tag state, so this
//   workload reports a leak if it runs beside `tags`.
import { DISPOSABLE_PREFIXES, DisposableCollections, isDisposableKey } from './disposable-collections.ts'
import { checkLeaks } from './hidden-rows.ts'
import { JobQueue, queueTypes } from './job-queue.ts'
import { inBursts, paceOf, programsSimulated } from './program-calls.ts'
import type { Step } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

export const queues: Workload = {
  name: 'queues',
  about: 'lists, sorted sets and streams: each element is popped once, and no page leaks',
  needs: ['quorate'],
  simulated: {
    ...programsSimulated,
    extraShardBytes: 6_000,
    toleratesEviction: isDisposableKey,
    keyPrefixes: ['queue-', 'receipts-', ...DISPOSABLE_PREFIXES],
  },
  start: async (context) => {
    const jobQueues = queueTypes.map((type) => new JobQueue(type))
    const disposable = new DisposableCollections()
    const step: Step = (worker) =>
      (worker.random.chance(0.6) ? worker.random.pick(jobQueues) : disposable).step(worker)
    const clients = await context.repeat('queues', inBursts(step), paceOf(context))
    const popped = (): number => jobQueues.reduce((sum, queue) => sum + queue.popped, 0)
    return {
      stop: () => clients.stop(),
      judge: () =>
        clients.once(async (worker) => {
          const verdicts = await Promise.all(jobQueues.map((queue) => queue.judge(worker)))
          const leaks = await checkLeaks(worker, async () => {
            await Promise.all([disposable, ...jobQueues].map((owner) => owner.clear(worker)))
          })
          return [...verdicts.flat(), ...disposable.violations, ...leaks]
        }),
      lacks: () => requireCoverage(popped() > 0, 'queues', 'no element was popped'),
      tally: () => ({
        'queue elements popped': popped(),
        'collections read whole': disposable.verified,
        'collections evicted': context.evictions?.filter(({ key }) => isDisposableKey(key)).length ?? 0,
      }),
    }
  },
}
