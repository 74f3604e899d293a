// Samples each shard's load for one second, and suggests slot moves if one shard is far busier than the others.
import type { ClusterView } from '@quorate/client'
import {
  type CallOptions,
  databaseBytes,
  type ListedNode,
  listNodes,
  trafficByShard,
  waitForTraffic,
} from '@quorate/inspection'
import { assessGroups, META_GROUP } from '@quorate/protocol'
import type { CliCache, CliContext } from '../context.ts'
import type { OperatorOverview } from './overview.ts'
import { type ShardLoad, type SlotSuggestion, suggestSlotMove } from './imbalance.ts'

/** Suggests a move only if it is known to evict nothing. */
export async function suggestSlots(
  { signal }: Pick<CliContext, 'signal'>,
  { view }: OperatorOverview,
  cache: CliCache,
  call: CallOptions,
): Promise<SlotSuggestion | null> {
  await waitForTraffic(signal)
  const suggestion = suggestSlotMove(loadsOf(listNodes(await cache.status(call)), view))
  if (suggestion === null || (view.maxBytes ?? 0) === 0) return suggestion
  const { forecast } = await cache.admin.plan(suggestion.change, call)
  if (forecast === undefined || forecast.unknownShards !== undefined) return null
  return (forecast.peakBytes ?? forecast.bytes) === 0 ? suggestion : null
}

function loadsOf(nodes: readonly ListedNode[], view: ClusterView): ShardLoad[] {
  const planned = new Map(view.slots?.shards.map((allocation) => [allocation.shard, allocation]))
  const leaders = assessGroups(nodes.filter((node) => node.state !== 'unreachable'))
    .flatMap(({ leader }) => leader ?? [])
    .filter(({ group }) => group !== META_GROUP && planned.get(group)?.state !== 'leaving')
  const traffic = trafficByShard(nodes)
  // A leader has no sample after a change of the map, and its shards would seem idle.
  if (leaders.some(({ group, slots }) => slots > 0 && !traffic.has(group))) traffic.clear()
  return leaders.map((leader) => {
    const { group, slots, bytes, largestSlot } = leader
    const { perSecond = 0, busySlots = [] } = traffic.get(group) ?? {}
    const indivisible = {
      bytes: databaseBytes(leader) + (largestSlot?.bytes ?? 0),
      work: busySlots.reduce((sum, slot) => sum + slot.perSecond, 0),
    }
    return {
      shard: group,
      slots,
      bytes,
      weight: planned.get(group)?.weight ?? 1,
      work: perSecond,
      indivisible,
    }
  })
}
