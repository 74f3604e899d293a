// Connects a command to the nodes of a cluster, for questions that no client asks.
import { setTimeout as wait } from 'node:timers/promises'
import { resolveAccess } from '../access.ts'
import type { ClientOptions } from '../client-options.ts'
import type { Cache, CliContext } from '../context.ts'
import { networkOf, CopyConnectionPool } from './copy-connections.ts'
import type { ClusterRpc } from './shard-leaders.ts'

/** A shard that nobody serves for so long ends a backup or a restore. */
const SHARD_TIMEOUT_MS = 30_000

/** `cache` knows where the nodes are. */
export async function withClusterRpc<Result>(
  { signal }: Pick<CliContext, 'signal'>,
  options: ClientOptions,
  cache: Pick<Cache, 'shardMap'>,
  work: (cluster: ClusterRpc, timeoutMs: number) => Promise<Result>,
): Promise<Result> {
  const { endpoints, timeout } = options
  const network = networkOf(resolveAccess(options, endpoints), endpoints)
  const pool = new CopyConnectionPool(network, () => cache.shardMap(), signal)
  const cluster: ClusterRpc = {
    map: pool.map,
    request: withEndpointFallback(pool.request, endpoints),
    sleep: async (ms) => {
      await wait(ms, undefined, { signal })
    },
    now: () => performance.now(),
  }
  try {
    return await work(cluster, Math.max(SHARD_TIMEOUT_MS, timeout))
  } finally {
    pool.close()
  }
}

/**
 * Asks once more at the endpoints that somebody typed if a node may not raise versions for this program. A node that listens at all addresses
 * knows programs on its own machine only by 127.0.0.1, and the shard map has its public address.
 */
export const withEndpointFallback =
  (request: ClusterRpc['request'], endpoints: readonly string[]): ClusterRpc['request'] =>
  async (address, query) => {
    const answer = await request(address, query)
    if (query.type !== 'raise' || answer.type !== 'refused' || answer.code !== 'NOT_ALLOWED') return answer
    for (const endpoint of endpoints) {
      const other = await request(endpoint.replace(/^quorates:\/\//i, ''), query)
      if (other.type === 'raised') return other
    }
    return answer
  }
