// Describes where each shard's copies are, and where the nodes stand.
import type { ClusterInfo, ShardSummary } from '@quorate/inspection'
import type { ShardStatus } from '@quorate/node'
import type { CopyOverview, NodeOverview, ShardOverview } from '@quorate/dashboard'
import { hasLabels, META_GROUP } from '@quorate/protocol'

const byName = new Intl.Collator('en', { numeric: true })

export function placementOf({ map, nodes, shards, view }: ClusterInfo): ShardOverview[] {
  const names = new Map(map.nodes.map(({ dirId, name }) => [dirId, name]))
  // The map names the copies of unreachable nodes, and the reports name copies that are newer than the map.
  const copies = new Map<number, Map<string, ShardStatus | null>>(
    map.groups.map(({ group, replicas }) => [
      group,
      new Map(replicas.map(({ node }) => [names.get(node) ?? node, null])),
    ]),
  )
  for (const node of nodes)
    for (const replica of node.shards)
      copies.set(
        replica.group,
        (copies.get(replica.group) ?? new Map<string, ShardStatus>()).set(node.id, replica),
      )
  const allocations = typeof view === 'string' ? [] : (view.slots?.shards ?? [])
  const planned = new Map(allocations.map(({ shard, slotsPlanned }) => [shard, slotsPlanned]))
  return shards
    .filter(({ group }) => group !== META_GROUP)
    .map((summary) => {
      const { group, leader, term, slots, keys, bytes } = summary
      // A new replica does not know that it is a learner until it has its snapshot, so the leader's list counts.
      const learners = (leader === null ? null : copies.get(group)?.get(leader))?.learners ?? []
      const isKnown = [...(copies.get(group)?.values() ?? [])].some((replica) => replica?.state === 'live')
      const owned = isKnown ? slots : map.slots.filter((owner) => owner === group).length
      return {
        shard: group,
        leader,
        ...(isKnown ? { term, keys, bytes } : { term: null, keys: null, bytes: null }),
        slots: owned,
        slotsPlanned: planned.get(group) ?? owned,
        copies: [...(copies.get(group) ?? [])]
          .map(([node, replica]) => copyOf(node, replica, summary, learners))
          .toSorted((one, other) => byName.compare(one.node, other.node)),
      }
    })
}

function copyOf(
  node: string,
  replica: ShardStatus | null,
  { leader, commitIndex }: ShardSummary,
  learners: readonly string[],
): CopyOverview {
  if (replica?.state !== 'live') return { node, role: 'down', lag: null }
  const isLearner = learners.includes(node) || replica.learners.includes(node)
  const role = node === leader ? 'leader' : isLearner ? 'learner' : 'follower'
  // Only a leader knows how much is committed.
  return { node, role, lag: leader === null ? null : Math.max(0, commitIndex - replica.appliedIndex) }
}

/** Returns each node's zone and machine, and whether it is preferred. Without the plan, only the host of a node's peer address is known. */
export function locationsOf({
  map,
  view,
}: ClusterInfo): Map<string, Pick<NodeOverview, 'zone' | 'machine' | 'isPreferred'>> {
  if (typeof view !== 'string')
    return new Map(
      view.nodes.map(({ name, labels, machine = null }) => [
        name,
        {
          zone: labels['zone'] ?? null,
          machine,
          ...(view.preferLeaders !== undefined && { isPreferred: hasLabels(labels, view.preferLeaders) }),
        },
      ]),
    )
  return new Map(
    map.nodes.map(({ name, peerAddress }) => [
      name,
      { zone: null, machine: peerAddress.replace(/:\d+$/, '') },
    ]),
  )
}
