// Sums the nodes' reports into the figures of the whole cache, for `quorate status` and the page (docs/operations/monitoring.md, "The four
// numbers").
import type { ShardMap } from '@quorate/client'
import type { ShardStatus } from '@quorate/node'
import type { CacheTotals } from './cache-counts.ts'
import { applicationReads, assessGroups, META_GROUP } from '@quorate/protocol'
import { contentReplicaOf, type ListedNode } from './cluster-status.ts'
import { databaseBytes, listDatabases } from './pinned-databases.ts'

export const sum = (numbers: readonly (number | undefined)[]): number =>
  numbers.reduce<number>((total, one = 0) => total + one, 0)

export function cacheTotals(
  nodes: readonly ListedNode[],
  map: Pick<ShardMap, 'groups' | 'bytesMax'>,
): CacheTotals {
  const shards = assessGroups<ShardStatus>(nodes, map).filter(({ group }) => group !== META_GROUP)
  const contents = shards.flatMap((shard) => contentReplicaOf(shard) ?? [])
  const copies = shards.flatMap(({ replicas }) => replicas)
  const reports = nodes.filter((node) => node.state !== 'unreachable')
  const [newest] = reports.toSorted((one, other) => other.mapEpoch - one.mapEpoch)
  const reads = applicationReads(
    (counter) => sum(copies.map((replica) => replica[counter])),
    (counter) => sum(reports.map(({ clients }) => clients[counter])),
    sum(reports.map(({ near }) => near.reads)),
  )
  // Every replica counts a removal, but only since its own start, so the highest count is the most complete.
  const removals = (kind: 'evictions' | 'expiries'): number =>
    sum(shards.map(({ replicas }) => Math.max(0, ...replicas.map((replica) => replica[kind]))))
  return {
    keys: sum(contents.map(({ keys }) => keys)),
    bytes: sum(contents.map((shard) => shard.bytes - databaseBytes(shard))),
    // Prefer the limit that the nodes report, because a client gets no new map when only the limit changes.
    maxBytes: newest?.maxBytes ?? map.bytesMax,
    ...(contents.some(({ policy }) => policy === 'noeviction') && { policy: 'noeviction' }),
    ...reads,
    hits: Math.max(0, reads.hits),
    misses: Math.max(0, reads.misses),
    evictions: removals('evictions'),
    expiries: removals('expiries'),
    databases: listDatabases(nodes),
  }
}
