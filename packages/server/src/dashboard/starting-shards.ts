// Tells which shards have just been added, so that the overview raises no alarm while they elect their first leader.
import type { ClusterInfo } from '@quorate/inspection'
import { META_GROUP } from '@quorate/protocol'

/** A first election takes about a second. A shard that needs much longer is a fault, even without keys. */
const GRACE_MS = 10_000

export class StartingShards {
  /** When each was first seen without slots and leader. */
  #seenAt = new Map<number, number>()

  at(info: ClusterInfo, atMs: number): Set<number> {
    this.#seenAt = new Map(
      [...leaderlessEmptyShards(info)].map((group) => [group, this.#seenAt.get(group) ?? atMs]),
    )
    return new Set([...this.#seenAt].flatMap(([group, seenAt]) => (atMs - seenAt < GRACE_MS ? group : [])))
  }
}

/** Returns the shards that have no slots and no leader, as a new shard has for a moment. No key depends on them. */
function leaderlessEmptyShards({ map, nodes, shards }: ClusterInfo): Set<number> {
  const owners = new Set(map.slots)
  // While the cluster forms, the keys of the unassigned slots wait for these shards.
  if (owners.has(0)) return new Set()
  const failed = nodes.flatMap((node) =>
    node.shards.filter(({ state }) => state === 'stopped' || state === 'condemned').map(({ group }) => group),
  )
  const groups = shards
    .filter(({ leader, slots }) => leader === null && slots === 0)
    .map(({ group }) => group)
  return new Set(groups).difference(new Set([META_GROUP, ...owners, ...failed]))
}

export function withoutShards(info: ClusterInfo, groups: ReadonlySet<number>): ClusterInfo {
  const isKept = ({ group }: { readonly group: number }): boolean => !groups.has(group)
  return {
    ...info,
    map: { ...info.map, groups: info.map.groups.filter(isKept) },
    nodes: info.nodes.map((node) =>
      node.state === 'unreachable' ? node : { ...node, shards: node.shards.filter(isKept) },
    ),
    shards: info.shards.filter(isKept),
  }
}
