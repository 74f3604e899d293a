// What a program in TypeScript says of the package since 81f21308. It is compiled, with the types of today, and never run.
import type { Cache, MoveReason } from 'quorate'
import { peekDirectory, type QuorateNode, type ShardTraffic } from 'quorate/node'

export const reason: MoveReason = 'full'

export async function awaited({ admin }: Cache): Promise<readonly string[]> {
  return (await admin.view()).awaitedNodes ?? []
}

export function busySlots(node: QuorateNode): number[] {
  const traffic: readonly ShardTraffic[] = node.status().traffic ?? []
  return traffic.flatMap((shard) => shard.busySlots.map(({ slot }) => slot))
}

export function measures(node: QuorateNode): (number | undefined)[] {
  const { log, nodes, shards } = node.status()
  const [shard] = shards
  return [
    log.lifetimeUsed,
    nodes[0]?.interruptions?.count,
    shard?.electionsWon?.lastMsAgo,
    shard?.largestSlot?.bytes,
  ]
}

export function count(node: QuorateNode, key: Uint8Array): void {
  node.hotKeyCounts()?.add(key)
}

export const dirIdOf = (...where: Parameters<typeof peekDirectory>): string | undefined =>
  peekDirectory(...where)?.dirId
