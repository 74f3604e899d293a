// The sizes of the plain port's databases, as the nodes report them.
import type { DatabaseStatus, ShardStatus } from '@quorate/node'
import type { ListedNode } from './cluster-status.ts'

/** Returns the part of the replica's `bytes` and `pinnedBytes` that does not count against the shard's limit. */
export const databaseBytes = ({ databases = [] }: Pick<ShardStatus, 'databases'>): number =>
  databases.reduce((sum, { bytes }) => sum + bytes, 0)

/** Lists the databases in use. The report of a leader wins, because a follower may lag. */
export function listDatabases(nodes: readonly ListedNode[]): DatabaseStatus[] {
  const found = new Map<number, DatabaseStatus>()
  for (const { servesReads, databases = [] } of nodes.flatMap((node): readonly ShardStatus[] => node.shards))
    for (const one of databases) if (servesReads || !found.has(one.database)) found.set(one.database, one)
  return [...found.values()].toSorted((one, other) => one.database - other.database)
}
