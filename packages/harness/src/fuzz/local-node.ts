// A node in the process of the fuzzer, so that the meter sees its time and its memory.
import type { QuorateNode } from '@quorate/node'
import { MIB } from './caps.ts'

/** Starts a cluster of one node and one shard on free loopback ports. If the node halts, the process ends with the reason. */
export async function startLocalNode(dataDirectory: string): Promise<QuorateNode> {
  // Loaded only here, because the targets that read files need no node.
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
