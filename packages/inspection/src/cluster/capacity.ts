// Computes the size limit that each node's disk and memory can carry (docs/operations/sizing.md).
import type { ClusterView } from '@quorate/client'
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { assessGroups, limits, META_GROUP, PINNED_DATABASE_FRACTION } from '@quorate/protocol'
import { sum } from './cache-totals.ts'
import type { ListedNode } from './cluster-status.ts'
import { databaseBytes, listDatabases } from './pinned-databases.ts'

/** Under writes, the log and the rows that await compaction bring a disk to this multiple of the entries' size. */
const DISK_PEAK_FACTOR = 3
/** An entry in memory takes this multiple of its size. */
const MEMORY_FACTOR = 1.3
/** A cluster whose clients use only databases still has a few internal keys outside them. */
const IN_USE_FRACTION = 0.01

/** The highest size limits that a node can carry once the moves of the view are done. */
export interface NodeCapacity {
  readonly name: string
  readonly onDisk: number
  /** Above this limit, the node reads some entries from its disk. */
  readonly inMemory: number
}

/** Omits nodes that will host nothing, and nodes that report no sizes. */
export function capacitiesOf(view: ClusterView, nodes: readonly ListedNode[]): NodeCapacity[] {
  const shares = sharesOf(view, nodes)
  const reports = nodes.filter((node) => node.state !== 'unreachable')
  const shareOf = (node: NodeStatus): number =>
    sum([...plannedShardsOf(node, view)].map((group) => shares.get(group)))
  return reports.flatMap((node) => {
    const { id: name, disk, memory } = node
    const share = shareOf(node)
    if (share === 0 || disk === undefined) return []
    const users = reports.filter((other) => sharesDisk(node, other))
    const storedBytes = sum(users.flatMap(({ shards }) => shards.map(({ bytes }) => bytes)))
    const usableBytes = Math.max(0, disk.freeBytes + storedBytes - disk.reserveBytes)
    return {
      name,
      onDisk: Math.floor(usableBytes / DISK_PEAK_FACTOR / sum(users.map(shareOf))),
      inMemory: Math.floor(memory.entryBytesMax / MEMORY_FACTOR / share),
    }
  })
}

/** Returns the fraction of the size limit that each shard may hold: that of its slots, and that of its databases in use. */
function sharesOf(view: ClusterView, nodes: readonly ListedNode[]): Map<number, number> {
  const shards = assessGroups<ShardStatus>(nodes).filter(({ group }) => group !== META_GROUP)
  const contents = shards.flatMap(({ leader, replicas }) => leader ?? replicas[0] ?? [])
  const cacheBytes = sum(contents.map((shard) => shard.bytes - databaseBytes(shard)))
  const usesSlots = listDatabases(nodes).length === 0 || cacheBytes >= IN_USE_FRACTION * (view.maxBytes ?? 0)
  // A shard that is yet to be created has no nodes, so its slots count where they are now.
  const allocations = view.slots?.shards ?? []
  const planned = allocations.some(({ state }) => state === 'planned') ? [] : allocations
  return new Map(
    shards.map(({ group, leader, replicas }) => {
      const { slots = 0, databases = [] } = leader ?? replicas[0] ?? {}
      const owned = planned.find(({ shard }) => shard === group)?.slotsPlanned ?? slots
      return [group, (usesSlots ? owned / limits.slots : 0) + databases.length * PINNED_DATABASE_FRACTION]
    }),
  )
}

function plannedShardsOf({ id, shards }: NodeStatus, { underWay, next }: ClusterView): Set<number> {
  const hosted = new Set(shards.map(({ group }) => group))
  for (const { group, nodes } of [...underWay, ...next])
    if (nodes.includes(id)) hosted.add(group)
    else hosted.delete(group)
  return hosted
}

/** Two reports of one disk differ by the writes between them. */
const SAME_DISK_TOLERANCE = 0.01

/** Nodes do not name their disks. Nodes of one machine that have the same free space are taken to share one. */
export function sharesDisk(one: NodeStatus, other: NodeStatus): boolean {
  if (one === other) return true
  if (one.machineBoot === undefined || one.machineBoot !== other.machineBoot) return false
  if (one.disk === undefined || other.disk === undefined) return false
  return Math.abs(one.disk.freeBytes - other.disk.freeBytes) <= SAME_DISK_TOLERANCE * one.disk.freeBytes
}
