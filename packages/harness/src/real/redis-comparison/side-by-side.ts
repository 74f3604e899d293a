// Runs one node beside the reference Redis, for the runs that compare the two.
import { portOf } from '../store/redis.ts'
import { startWithRedisPorts } from '../store/redis-port-cluster.ts'
import { startRedisServer } from './redis-server.ts'
import { requireReferenceRedis } from './reference-redis.ts'

export interface ComparedPorts {
  /** The node's plain port. */
  readonly quorate: number
  readonly clusterPort: number
  readonly redis: number
  /** The node's address for Quorate's client. */
  readonly clientAddress: string
}

/** Starts both servers on loopback, and stops them when `compare` has ended. */
export async function sideBySide<Result>(
  directory: string,
  compare: (ports: ComparedPorts) => Promise<Result>,
): Promise<Result> {
  const program = await requireReferenceRedis()
  const cluster = await startWithRedisPorts({ nodes: 1, shards: 1, directory })
  const redis = await startRedisServer(program)
  try {
    const node = cluster.machine('n1')
    return await compare({
      quorate: portOf(node, 'redis').port,
      clusterPort: portOf(node, 'redis-cluster').port,
      redis: redis.port,
      clientAddress: node.address('client').listen,
    })
  } finally {
    await Promise.all([cluster.stop(), redis.stop()])
  }
}
