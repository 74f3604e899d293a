// Derives the hits and misses of applications from the nodes' counters, as `protocol/src/values/read-outcome.ts` defines them. The panels
// "Hit rate" in docs/deploy/grafana.json have the same formula.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import type { CacheActivity } from './cache-counts.ts'

/** Adds up a counter over reports, or its increase between two samples. A node of an older release lacks some counters. */
type Total<Report> = (counterOf: (report: Report) => number | undefined) => number

/** A count is negative if a client's correction is counted without the reads that it corrects, as after the restart of a node. */
export function applicationReads(
  ofNodes: Total<NodeStatus>,
  ofReplicas: Total<ShardStatus>,
): Pick<CacheActivity, 'hits' | 'nearHits' | 'misses'> {
  const nearHits = ofNodes(({ near }) => near?.reads)
  // Only the replica that answers a read counts it. That may be a follower or a former leader.
  const hits = ofReplicas((one) => one.hits) - ofReplicas((one) => one.internalHits)
  const misses = ofReplicas((one) => one.misses) - ofReplicas((one) => one.internalMisses)
  return {
    hits:
      hits +
      nearHits +
      ofNodes(({ clients }) => clients?.redisHits) -
      ofNodes(({ clients }) => clients?.falseHits),
    nearHits,
    misses:
      misses -
      ofNodes(({ clients }) => clients?.falseMisses) +
      ofNodes(({ clients }) => clients?.unseenMisses) +
      ofNodes(({ clients }) => clients?.redisMisses),
  }
}
