// Fetches all the cluster state that the checks of `quorate doctor` need.
import type { ClusterView } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { listNodes, summariseShards } from '../cluster/cluster-status.ts'
import type { CallOptions, InspectedClient } from '../inspected-client.ts'
import { waitForTraffic } from '../cluster/traffic.ts'
import { hasSharedDatabases } from './database-checks.ts'
import type { ClusterInfo } from './finding.ts'

export async function fetchClusterInfo(cache: InspectedClient, call: CallOptions): Promise<ClusterInfo> {
  const [view, reports] = await Promise.all([viewOf(cache, call), cache.status(call)])
  const nodes = listNodes(reports)
  const map = cache.shardMap()
  return { map, nodes, shards: summariseShards(nodes, map), view }
}

/** Fetches the state a second time if a check needs the sample of traffic that the first request has started. */
export async function fetchWithTraffic(cache: InspectedClient, call: CallOptions): Promise<ClusterInfo> {
  const info = await fetchClusterInfo(cache, call)
  if (!hasSharedDatabases(info)) return info
  await waitForTraffic(call.signal)
  return fetchClusterInfo(cache, call)
}

/**
 * Resolves with the cluster plan, or with an error message if it cannot be read. The error is not thrown, because the other checks matter
 * even more in that case.
 */
async function viewOf({ admin }: InspectedClient, call: CallOptions): Promise<ClusterView | string> {
  try {
    return await admin.view(call)
  } catch (error) {
    if (!(error instanceof QuorateError) || call.signal.aborted) throw error
    return error.message
  }
}
