// Runs a node inside the fuzzer's process, so that the resource meter includes its CPU time and memory.
import type { QuorateNode } from '@quorate/node'
import { MIB } from './caps.ts'

/** Starts a cluster with one node and one shard on free loopback ports. If the node halts, the process crashes with the node's error. */
export async function startLocalNode(dataDirectory: string): Promise<QuorateNode> {
  // Imported lazily, because the targets that read files do not need a node.
  const { createNode } = await import('@quorate/node')
  const node = createNode({ name: 'n1', dataDirectory, shards: 1, maxBytes: 128 * MIB })
  await node.start()
  void node.halted.then(crash)
  return node
}

export function crash(error: unknown): void {
  process.nextTick(() => {
    throw error
  })
}
