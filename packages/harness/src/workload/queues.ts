// Job queues in a pinned database, beside collections that are deleted, overwritten, expired and evicted
// (docs/contributing/testing.md, "Programs").
import type { NodeStatus } from '@quorate/node'
import { limits, META_GROUP, QuorateError } from '@quorate/protocol'
import type { Violation } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import { DisposableCollections, isDisposableKey } from './disposable-collections.ts'
import { JobQueue, queueTypes } from './job-queue.ts'
import { inBursts, paceOf, programsSimulated } from './program-calls.ts'
import type { Step, Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

/** How long to wait for hidden rows to disappear. The collector needs only milliseconds, but other workloads' placeholders must expire. */
const COLLECTED_MS = 30_000

export const queues: Workload = {
  name: 'queues',
  about: 'lists, sorted sets and streams: each element is popped once, and no page leaks',
  needs: ['quorate'],
  simulated: { ...programsSimulated, extraShardBytes: 6_000, toleratesEviction: isDisposableKey },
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

/**
 * Deletes all collections, and checks that no pages or owner records remain. A shard's key count includes these rows but a scan skips them,
 * so any difference between the two counts is a leak.
 */
async function checkLeaks(worker: Worker, clear: () => Promise<void>): Promise<Violation[]> {
  const { clock } = worker
  let hidden: number | null = null
  for (const untilMs = clock.nowMs() + COLLECTED_MS; clock.nowMs() < untilMs; await clock.sleep(200)) {
    // A write with an unknown outcome may have created a collection again.
    await clear()
    hidden = await countHiddenRows(worker)
    if (hidden === 0) return []
  }
  const message =
    hidden === null ? 'the rows could not be counted' : `${hidden} pages or owner records have leaked`
  return [{ checker: 'queues', message, operations: [] }]
}

/** Resolves with null if a shard did not answer. */
async function countHiddenRows({ client }: Worker): Promise<number | null> {
  const cache = cacheOf(client)
  try {
    let visible = 0
    const onUnreadable = (): void => void (visible += 1)
    for await (const _ of cache.scan(new Uint8Array(0), { onUnreadable })) visible += 1
    const replicas = (await cache.status()).flatMap(
      ({ status }) => (status as NodeStatus | null)?.shards ?? [],
    )
    const leaders = replicas.filter(({ role, group }) => role === 'leader' && group !== META_GROUP)
    // A wiped node also answers at the address of its former identity, so it can report twice.
    const shards = [...new Map(leaders.map((leader) => [leader.group, leader])).values()]
    const total = (field: 'slots' | 'keys'): number => shards.reduce((sum, shard) => sum + shard[field], 0)
    return total('slots') === limits.slots ? total('keys') - visible : null
  } catch (error) {
    if (error instanceof QuorateError) return null
    throw error
  }
}
