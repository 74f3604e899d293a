// Finds leaks of the rows that scans hide: the pages and owner records of collections, and the stored replies of large programs.
import type { NodeStatus } from '@quorate/node'
import { IN_ALL_STORES, limits, META_GROUP, QuorateError } from '@quorate/protocol'
import type { Violation } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import type { Worker } from './worker.ts'

/** How long to wait for hidden rows to disappear. The collector needs only milliseconds, but other workloads' placeholders must expire. */
const COLLECTED_MS = 30_000

/**
 * Checks that no hidden rows remain once `clear` has deleted all collections. A shard's key count includes these rows but a scan skips
 * them, so any difference between the two counts is a leak.
 */
export async function checkLeaks(worker: Worker, clear?: () => Promise<void>): Promise<Violation[]> {
  const { clock } = worker
  let hidden: number | null = null
  for (const untilMs = clock.nowMs() + COLLECTED_MS; clock.nowMs() < untilMs; await clock.sleep(200)) {
    // A write with an unknown outcome may have created a collection again.
    await clear?.()
    hidden = await countHiddenRows(worker)
    if (hidden === 0) return []
  }
  const message =
    hidden === null
      ? 'the rows could not be counted'
      : `${hidden} pages, owner records or rows of replies have leaked`
  return [{ checker: 'leaks', message, operations: [] }]
}

/** Resolves with null if a shard did not answer. */
async function countHiddenRows({ client }: Worker): Promise<number | null> {
  const cache = cacheOf(client)
  try {
    let visible = 0
    const onUnreadable = (): void => void (visible += 1)
    for await (const _ of cache.scan(new Uint8Array(0), { ...IN_ALL_STORES, onUnreadable })) visible += 1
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
