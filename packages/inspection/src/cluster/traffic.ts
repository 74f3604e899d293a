// Reads the nodes' samples of traffic. A status request starts a sample of one second, and the next request gets the result.
import { setTimeout as sleep } from 'node:timers/promises'
import type { ShardTraffic } from '@quorate/node'
import type { ListedNode } from './cluster-status.ts'

/** A node's timer may be late. */
const SAMPLE_WAIT_MS = 1_200

/** Waits for the samples that the last status request has started. */
export const waitForTraffic = (signal: AbortSignal): Promise<void> =>
  sleep(SAMPLE_WAIT_MS, undefined, { signal }).catch(() => undefined)

/** Returns the traffic of each shard whose leader has a sample. */
export function trafficByShard(nodes: readonly ListedNode[]): Map<number, ShardTraffic> {
  const found = new Map<number, ShardTraffic>()
  for (const node of nodes) {
    if (node.state === 'unreachable' || node.traffic === undefined) continue
    const sampled = new Map(node.traffic.map((one) => [one.shard, one]))
    for (const { group: shard, role, slots } of node.shards)
      if (role === 'leader' && slots > 0)
        found.set(shard, sampled.get(shard) ?? { shard, perSecond: 0, busySlots: [] })
  }
  return found
}
