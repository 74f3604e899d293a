// Evaluates a cluster's health as a list of checks.
import type { ShardMap } from '@quorate/client'
import { type ListedNode, nodesOf, pluralize, type ShardSummary, summariseShards } from '@quorate/inspection'
import type { ShardStatus } from '@quorate/node'
import { assessGroups, type GroupHealth, type HealthCheck, laggingVoters } from '@quorate/protocol'
import { shardName } from './cluster-tables.ts'

export interface HealthVerdict {
  /** `healthy`; `degraded`: every shard is served, but a node or replica is missing or far behind; `unhealthy`: a shard is not served. */
  readonly verdict: 'healthy' | 'degraded' | 'unhealthy'
  readonly checks: readonly HealthCheck[]
}

/** Checks each node, and each group that is reported by a node or listed in the map. */
export function healthVerdictOf(map: ShardMap, nodes: readonly ListedNode[]): HealthVerdict {
  const shards = summariseShards(nodes, map)
  const served = shards.every(({ leader }) => leader !== null)
  const lags = new Map(assessGroups<ShardStatus>(nodes).map((health) => [health.group, describeLag(health)]))
  const checks = [
    ...nodes.map(nodeCheck),
    ...shards.map((shard) =>
      shardCheck(shard, nodesOf(map, shard.group).length, lags.get(shard.group) ?? []),
    ),
  ]
  const forming = map.slots.some((shard) => shard === 0)
  const all = forming
    ? [...checks, { name: 'slots', ok: false, detail: 'some are not assigned to a shard yet' }]
    : checks
  const isHealthy = all.every(({ ok }) => ok)
  return { verdict: isHealthy ? 'healthy' : served && !forming ? 'degraded' : 'unhealthy', checks: all }
}

function nodeCheck(node: ListedNode): HealthCheck {
  const name = `node ${node.id}`
  if (node.state === 'unreachable') return { name, ok: false, detail: node.error }
  if (node.state !== 'serving') return { name, ok: false, detail: node.state }
  if (node.lowOnSpace) return { name, ok: false, detail: 'low on space: refuses writes' }
  return { name, ok: true, detail: node.clientAddress }
}

function describeLag(group: GroupHealth): string[] {
  const [behind, declining] = [laggingVoters(group, ['behind']), laggingVoters(group, ['declining'])]
  return [
    ...(behind.length > 0 ? [`a snapshot is due at ${behind.join(', ')}`] : []),
    ...(declining.length > 0 ? [`no space for entries at ${declining.join(', ')}`] : []),
  ]
}

/** `hosts` is the number of replicas according to the map, whereas `shard` only covers nodes that responded. */
function shardCheck(shard: ShardSummary, hosts: number, lags: readonly string[]): HealthCheck {
  const name = `shard ${shardName(shard.group)}`
  if (shard.replicas === 0) return { name, ok: false, detail: 'no reachable node hosts it' }
  if (shard.leader === null) return { name, ok: false, detail: 'no serving leader' }
  const led = `led by ${shard.leader}`
  if (shard.failing.length > 0) return { name, ok: false, detail: `${led}; ${shard.failing.join('; ')}` }
  if (shard.replicas < hosts)
    return { name, ok: false, detail: `${led}; ${shard.replicas} of ${hosts} replicas reachable` }
  if (lags.length > 0) return { name, ok: false, detail: [led, ...lags].join('; ') }
  return { name, ok: true, detail: `${led}, ${pluralize(shard.replicas, 'replica')}` }
}
