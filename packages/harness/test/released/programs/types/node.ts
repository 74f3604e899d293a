// The types of an embedded node. The file is compiled, and never run.
import { type Cache, connect } from 'quorate'
import {
  createNode,
  type MembershipRefusal,
  MembershipRefusedError,
  type NamedAddress,
  type NodeEvent,
  type NodeMeasures,
  type NodeOptions,
  type NodeStatus,
  type NodeTls,
  peekDirectory,
  type QuorateNode,
  type ReadinessCheck,
  type ShardMeasures,
  type ShardStatus,
  type ShardTraffic,
  type SlotMoveStatus,
} from 'quorate/node'

export async function embedded(): Promise<readonly ReadinessCheck[]> {
  const bootstrap: readonly NamedAddress[] = [{ name: 'n1', address: '127.0.0.1:7500' }]
  const options: NodeOptions = {
    name: 'n1',
    dataDirectory: 'data',
    listen: '127.0.0.1:7400',
    peerListen: '127.0.0.1:7500',
    bootstrap,
    join: ['127.0.0.1:7501'],
    shards: 8,
    maxBytes: 2 ** 30,
    memory: 2 ** 28,
    log: ({ code, ...facts }: NodeEvent) => console.log(code, facts),
    removed: (group, removals) => console.log(group, removals.length),
  }
  const node: QuorateNode = createNode(options)
  await node.start()
  const cache: Cache = await connect(node.endpoint)
  await cache.close()
  const status: NodeStatus = node.status()
  const replica: ShardStatus | undefined = status.shards[0]
  const measures: NodeMeasures | null = node.measures()
  const shard: ShardMeasures | undefined = measures?.shards[0]
  try {
    const change: number = await node.changeMembership(1, ['n1'])
    await node.cancelMembershipChange(1, change)
    await node.removeNode('n2')
  } catch (error) {
    const refusal: MembershipRefusal | null = error instanceof MembershipRefusedError ? error.code : null
    console.log(refusal, replica?.term, shard?.keys, node.transferLeadership(1))
  }
  const files: readonly string[] = await node.record(1)
  const halted: Promise<Error> = node.halted
  void halted.then(({ message }) => console.log(message, files.length))
  await node.stop()
  return node.readiness()
}

export async function secured(): Promise<Cache> {
  const closed: NodeTls = { cert: 'n1.pem', key: 'n1-key.pem', ca: 'ca.pem', optional: true }
  const node: QuorateNode = createNode({
    name: 'n1',
    dataDirectory: 'data',
    advertise: 'cache1.example.com:7400',
    peerAdvertise: 'n1:7500',
    replaceAfter: 300_000,
    allowOrigins: ['http://localhost:3000'],
    allowAdmin: true,
    memory: 'auto',
    tls: closed,
    tokens: { admin: 'secret' },
  })
  await node.start()
  const moves: readonly SlotMoveStatus[] | undefined = node.status().slotMoves
  console.log(moves?.length, node.admits('secret'))
  return connect(node.endpoint, { token: 'secret' })
}

export function figures(node: QuorateNode): (number | undefined)[] {
  const status = node.status()
  const [[peer], [shard]] = [status.nodes, status.shards]
  return [
    status.version?.length,
    status.features,
    status.level?.cluster,
    status.maxBytes,
    status.busyMs,
    status.near?.recalls,
    status.memory?.entryBytes,
    status.disk?.freeBytes,
    status.disk?.reserveBytes,
    status.log.lifetimeUsed,
    status.ports?.[0]?.connectionsMax,
    status.busiestClients?.[0]?.workMsPerSecond,
    status.saturation?.forMs,
    status.starvation?.ownStallMs,
    status.drainedNodes?.length,
    status.redis?.lockPrefixes?.length,
    status.exceededLimits?.[0]?.limit.length,
    peer?.roundTripMs,
    peer?.interruptions?.count,
    shard?.databases?.[0]?.bytesMax,
    shard?.internalHits,
    shard?.queueEvictions,
    shard?.clockLeadMs,
    shard?.electionsWon?.lastMsAgo,
    shard?.largestSlot?.bytes,
  ]
}

export function busySlots(node: QuorateNode): number[] {
  const traffic: readonly ShardTraffic[] = node.status().traffic ?? []
  return traffic.flatMap((shard) => shard.busySlots.map(({ slot }) => slot))
}

export function count(node: QuorateNode, key: Uint8Array): void {
  node.hotKeyCounts()?.add(key)
}

export const dirIdOf = (...where: Parameters<typeof peekDirectory>): string | undefined =>
  peekDirectory(...where)?.dirId
