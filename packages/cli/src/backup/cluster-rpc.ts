// Connects a command directly to the cluster's nodes, for requests that the client library does not support.
import { setTimeout as wait } from 'node:timers/promises'
import { resolveAccess } from '../access.ts'
import type { ClientOptions } from '../client-options.ts'
import type { Cache, CliContext } from '../context.ts'
import { networkOf, CopyConnectionPool } from './copy-connections.ts'
import type { ClusterRpc } from './shard-leaders.ts'

/** A backup or restore fails if a shard is unavailable for this long. */
const SHARD_TIMEOUT_MS = 30_000

/** `cache` provides the shard map with the nodes' addresses. */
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
 * If a node refuses to raise a version counter (`raise`) with NOT_ALLOWED, retries at the endpoints that the user gave. The first attempt
 * uses the node's public address from the shard map, but a node that listens on all interfaces recognizes a local program only if it
 * connects through 127.0.0.1.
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
