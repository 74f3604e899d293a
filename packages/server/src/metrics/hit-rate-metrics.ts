// The corrections that turn the shards' hits and misses into the hit rate (../../../protocol/src/values/read-outcome.ts).
import { type MetricDefinition, nodeMetric } from './metric-definition.ts'

export const hitRateMetrics: readonly MetricDefinition[] = [
  nodeMetric(
    'counter',
    'quorate_client_false_hits_total',
    'Hits that clients took back: reads of their own, and reads that gave the application no value',
    ({ clients }) => clients.falseHits,
  ),
  nodeMetric(
    'counter',
    'quorate_client_false_misses_total',
    'Misses that clients took back: reads of their own',
    ({ clients }) => clients.falseMisses,
  ),
  nodeMetric(
    'counter',
    'quorate_client_unseen_misses_total',
    'Misses that clients reported and no shard has counted, as for an invalidated value',
    ({ clients }) => clients.unseenMisses,
  ),
  nodeMetric(
    'counter',
    'quorate_redis_unseen_hits_total',
    'Hits of the Redis ports that no shard has counted: merged GETs of one key',
    ({ clients }) => clients.redisHits,
  ),
  nodeMetric(
    'counter',
    'quorate_redis_unseen_misses_total',
    'Misses of the Redis ports that no shard has counted: merged GETs of one key, and GETs of a fill lease',
    ({ clients }) => clients.redisMisses,
  ),
]
