// Starts a real node on the simulator's disk, state store and network, without their latencies and faults.
import type { ClientRuntime } from '@quorate/client'
import { createNode, type QuorateNode } from '@quorate/node'
import { limits } from '@quorate/protocol'
import { createMemoryDisk, createRealRandom } from '@quorate/runtime'
import { createMemoryStateWorld } from '@quorate/storage'
import { createMemoryNetwork } from '@quorate/transport'
import { SwitchedNetwork } from './switched-network.ts'
import type { TestTime } from './test-time.ts'

/** The log lives in memory and has no followers, so it is kept short. */
const SEGMENT_BYTES = 262_144
const CHECKPOINT_LOG_BYTES = 4_194_304
/** Far more ticks than the elections of the meta group and the shard take. */
const START_TICKS_MAX = 200

export interface MemoryNode {
  readonly node: QuorateNode
  /** The only runtime whose network reaches the node. */
  readonly clientRuntime: ClientRuntime
  readonly clientNetwork: SwitchedNetwork
}

/** Resolves when the node serves. Skips the election timeouts instead of waiting for them. */
export async function startMemoryNode(time: TestTime): Promise<MemoryNode> {
  const { clock, timers } = time.node
  const random = createRealRandom()
  const hub = createMemoryNetwork({ timers, random, scribble: false })
  const { disk } = createMemoryDisk({ timers, syncLatencyMs: [0, 0] })
  const node = createNode({
    name: 'test',
    dataDirectory: '/quorate',
    shards: 1,
    allowAdmin: true,
    runtime: { clock, timers, random, disk, network: hub.networkFor('node') },
    openStateStore: createMemoryStateWorld({ timers, random, latency: { minMs: 0, maxMs: 0 } }).open,
    settings: { segmentBytes: SEGMENT_BYTES, retainBytes: 0, checkpointLogBytes: CHECKPOINT_LOG_BYTES },
  })
  const clientNetwork = new SwitchedNetwork(hub)
  await node.start()
  for (let tick = 0; tick < START_TICKS_MAX; tick += 1) {
    await time.advance(limits.heartbeatMs)
    if (node.readiness().every(({ ok }) => ok))
      return {
        node,
        clientNetwork,
        clientRuntime: { ...time.client, random, network: clientNetwork.network },
      }
  }
  const failed = node.readiness().filter(({ ok }) => !ok)
  await node.stop()
  throw new Error(`the node in memory did not become ready: ${JSON.stringify(failed)}`)
}
