// Lists the slot ranges that each shard owns.
import type { ShardMap } from '@quorate/client'

export interface OwnedSlots {
  readonly first: number
  readonly last: number
  /** 0 while the cluster is still forming. */
  readonly shard: number
  readonly nodes: readonly string[]
}

export function slotRanges(map: ShardMap): OwnedSlots[] {
  const ranges: { first: number; last: number; shard: number }[] = []
  for (const [slot, shard] of map.slots.entries()) {
    const open = ranges.at(-1)
    if (open !== undefined && open.shard === shard) open.last = slot
    else ranges.push({ first: slot, last: slot, shard })
  }
  return ranges.map((range) => ({ ...range, nodes: nodesOf(map, range.shard) }))
}

interface ShardSlots extends Omit<OwnedSlots, 'first' | 'last'> {
  /** Number of slots. */
  readonly slots: number
}

export function shardSlots(map: ShardMap): ShardSlots[] {
  const counts = new Map<number, number>()
  for (const shard of map.slots) counts.set(shard, (counts.get(shard) ?? 0) + 1)
  return [...counts]
    .toSorted(([one], [other]) => one - other)
    .map(([shard, slots]) => ({ shard, slots, nodes: nodesOf(map, shard) }))
}

/** Returns the names of the nodes that host a group. A node that has no name in the map is shown by its directory id. */
export function nodesOf(map: ShardMap, group: number): string[] {
  const names = new Map(map.nodes.map(({ dirId, name }) => [dirId, name]))
  const replicas = map.groups.find((one) => one.group === group)?.replicas ?? []
  return replicas.map(({ node }) => names.get(node) ?? node)
}
