// The sizes and numbers of the Redis databases 16 to 31, as the nodes report them.
import type { DatabaseStatus, ShardStatus } from '@quorate/node'
import { pinnedDatabases } from '@quorate/protocol'
import type { ListedNode } from './cluster-status.ts'

/** Returns the part of the replica's `bytes` and `pinnedBytes` that does not count against the shard's limit. */
export const databaseBytes = ({ databases = [] }: Pick<ShardStatus, 'databases'>): number =>
  databases.reduce((sum, { bytes }) => sum + bytes, 0)

export const isStandaloneMode = (nodes: readonly ListedNode[]): boolean =>
  nodes.some((node) => node.state !== 'unreachable' && node.redis?.standalone === true)

/** Adds the number by which the clients of a standalone port know the database. */
export function nameOfDatabase(database: number, nodes: readonly ListedNode[]): string {
  const shown = pinnedDatabases.findIndex(({ number }) => number === database)
  return shown >= 0 && isStandaloneMode(nodes)
    ? `${database} (${shown} in standalone mode)`
    : String(database)
}

/** Lists the databases in use. The report of a leader wins, because a follower may lag. */
export function listDatabases(nodes: readonly ListedNode[]): DatabaseStatus[] {
  const found = new Map<number, DatabaseStatus>()
  for (const { servesReads, databases = [] } of nodes.flatMap((node): readonly ShardStatus[] => node.shards))
    for (const one of databases) if (servesReads || !found.has(one.database)) found.set(one.database, one)
  return [...found.values()].toSorted((one, other) => one.database - other.database)
}
