// Samples each shard's load for one second, and suggests slot moves if one shard is far busier than the others.
import { META_GROUP } from '@quorate/protocol'
import { setTimeout as sleep } from 'node:timers/promises'
import { type ListedNode, listNodes, type ShardSummary, summariseShards } from '../cluster-status.ts'
import type { Cache, CallOptions, CliContext } from '../context.ts'
import { databaseBytes } from '../pinned-databases.ts'
import type { OperatorOverview } from './overview.ts'
import { type ShardLoad, type SlotSuggestion, suggestSlotMove } from './imbalance.ts'

const SAMPLE_MS = 1_000

export async function suggestSlots(
  { signal }: Pick<CliContext, 'signal'>,
  { view, nodes }: OperatorOverview,
  cache: Cache,
  call: CallOptions,
): Promise<SlotSuggestion | null> {
  const before = new Map(summariseShards(nodes).map((shard) => [shard.group, shard]))
  const startedAt = performance.now()
  await sleep(SAMPLE_MS, undefined, { signal }).catch(() => undefined)
  const now = summariseShards(listNodes(await cache.status(call)).map(withoutDatabases))
  const seconds = (performance.now() - startedAt) / 1_000
  const planned = new Map(view.slots?.shards.map((allocation) => [allocation.shard, allocation]))
  const loads = now.flatMap((shard): ShardLoad[] => {
    const { group, slots, bytes } = shard
    const allocation = planned.get(group)
    if (group === META_GROUP || allocation?.state === 'leaving') return []
    const work = workBetween(before.get(group), shard) / seconds
    return [{ shard: group, slots, bytes, weight: allocation?.weight ?? 1, work }]
  })
  return suggestSlotMove(loads)
}

/**
 * Removes pinned databases from a node's sizes. A pinned database is one slot with a limit of its own, so moving other slots would not
 * relieve its shard.
 */
const withoutDatabases = (node: ListedNode): ListedNode =>
  node.state === 'unreachable'
    ? node
    : {
        ...node,
        shards: node.shards.map((shard) => ({ ...shard, bytes: shard.bytes - databaseBytes(shard) })),
      }

/** Returns 0 after a leader change, because the new leader's counters are not comparable with the old ones. */
function workBetween(before: ShardSummary | undefined, now: ShardSummary): number {
  if (before === undefined || before.leader !== now.leader || before.term !== now.term) return 0
  const reads = now.hits + now.misses - before.hits - before.misses
  return Math.max(0, reads) + Math.max(0, now.lastVersion - before.lastVersion)
}
