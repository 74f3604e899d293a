// Determines which nodes host each shard. A cluster view names the hosts only of the shards that move.
import type { ClusterView, ShardMap } from '@quorate/client'
import { type ListedNode, nodesOf } from '@quorate/inspection'
import type { ShardStatus } from '@quorate/node'
import { assessGroups, META_GROUP } from '@quorate/protocol'

/** The replicas of each group: the name of the node, and the replica's id if that node has reported it. */
export type Hosts = ReadonlyMap<number, ReadonlyMap<string, number | null>>

/** The client's map costs no request, but is pushed up to about a second after a change. */
export const hostsInMap = (map: ShardMap): Hosts =>
  new Map(map.groups.map(({ group }) => [group, new Map(nodesOf(map, group).map((name) => [name, null]))]))

/** A shard's leader knows its voters before the meta group ends the move, so these hosts never lag. The map stands in for absent shards. */
export function reportedHosts(nodes: readonly ListedNode[], map: ShardMap): Hosts {
  const hosts = new Map(hostsInMap(map))
  for (const { group, leader, replicas } of assessGroups<ShardStatus>(nodes)) {
    const newest = leader ?? replicas.toSorted((one, other) => other.commitIndex - one.commitIndex)[0]
    if (newest === undefined || newest.voters.length === 0 || !hosts.has(group)) continue
    const idOn = (name: string): number | null =>
      replicas.find(({ node }) => node === name)?.incarnation ?? null
    hosts.set(group, new Map(newest.voters.map((name) => [name, idOn(name)])))
  }
  return hosts
}

export const namesIn = (hosts: Hosts, group: number): string[] => [...(hosts.get(group)?.keys() ?? [])]

export interface HostsAtView {
  /** The nodes of each group, including those to which a move still copies. */
  readonly names: ReadonlyMap<number, readonly string[]>
  /** False if the view counts other replicas on some node, which shows that the given hosts lag. */
  readonly isCurrent: boolean
}

/** Corrects `hosts` with all that the view tells: the hosts of the meta group, and of each shard with a running or planned move. */
export function hostsAtView({ nodes, underWay, next }: ClusterView, hosts: Hosts): HostsAtView {
  const names = new Map([...hosts.keys()].map((group) => [group, namesIn(hosts, group)]))
  for (const { group, nodes: target, coming, going } of next)
    names.set(group, [...target.filter((name) => !coming.includes(name)), ...going])
  for (const { group, nodes: target, going } of underWay) names.set(group, [...target, ...going])
  names.delete(META_GROUP)
  const surplus = new Map<string, number>()
  const count = (name: string, by: number): unknown => surplus.set(name, (surplus.get(name) ?? 0) + by)
  for (const name of [...names.values()].flat()) count(name, 1)
  for (const { name, replicas } of nodes) count(name, -replicas)
  names.set(
    META_GROUP,
    nodes.filter(({ hostsMeta }) => hostsMeta).map(({ name }) => name),
  )
  return { names, isCurrent: [...surplus.values()].every((replicas) => replicas === 0) }
}
