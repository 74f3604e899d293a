// A node with both Redis ports, in this process.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Cache, connect, type ConnectOptions } from '@quorate/client'
import { createNode, type QuorateNode } from '@quorate/node'
import { createSharedState, openRedisServer, redisCodec, type RedisServer } from '@quorate/redis'
import { Redis } from 'ioredis'
import { startMemoryNode } from '../../../testing/src/memory-node.ts'
import { TestTime } from '../../../testing/src/test-time.ts'
import type { RedisPortKind } from '../../src/shared/workload/tenant.ts'

export interface TestRedisServer {
  /** `host:port` of the plain port, and of the port for Quorate's client. */
  readonly address: string
  readonly clientAddress: string
  /** The number of the plain port. */
  readonly port: number
  readonly clusterPort: number
  close(): Promise<void>
}

/** A server with clients, which end with it. */
export interface ServerWithClients extends TestRedisServer {
  readonly redis: Redis
  /** Has a connection of its own. */
  readonly other: Redis
  readonly cache: Cache
}

export interface TestServerOptions {
  /** Stands between the server and its client of Quorate. */
  readonly withSnapshot?: (cache: Cache) => Cache
  readonly maxBytes?: number
}

export async function startTestServer({
  withSnapshot,
  maxBytes,
}: TestServerOptions = {}): Promise<TestRedisServer> {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-redis-door-'))
  const node = createNode({
    name: 'n1',
    dataDirectory: path.join(directory, 'n1'),
    ...(maxBytes !== undefined && { maxBytes }),
  })
  await node.start()
  const server = await serve(node, { codec: redisCodec }, withSnapshot)
  return {
    ...server,
    close: async () => {
      await server.close()
      rmSync(directory, { recursive: true, force: true })
    },
  }
}

/**
 * The node has its disk and network in memory, and skips its election timeouts. Only the Redis ports are real sockets. The clocks of two
 * such nodes agree only if they share their `time`.
 */
export async function startMemoryServer({
  withSnapshot,
  time = new TestTime(),
}: Pick<TestServerOptions, 'withSnapshot'> & { readonly time?: TestTime } = {}): Promise<TestRedisServer> {
  const { node, clientRuntime } = await startMemoryNode(time)
  return serve(node, { codec: redisCodec, runtime: clientRuntime }, withSnapshot)
}

/** Opens the Redis ports for a running node. `close` also stops the node. */
async function serve(
  node: QuorateNode,
  options: ConnectOptions,
  through = (cache: Cache): Cache => cache,
): Promise<TestRedisServer> {
  // A test's clock leaves out the stalls of the process. With `Date`, the port would shift each absolute deadline by their sum.
  const clock = options.runtime?.clock
  const shared = createSharedState(undefined, clock === undefined ? {} : { now: () => clock.wallMs() })
  const open = async (isCluster: boolean): Promise<RedisServer> => {
    const server: RedisServer = await openRedisServer({
      host: '127.0.0.1',
      port: 0,
      isCluster,
      shared,
      connect: async () => through(await connect(node.clientAddress, options)),
      openMessages: (token, listener) => node.openMessages(token, listener),
      openShare: (address, resume) => node.openShare(address, resume),
      watchSettings: (listener) => node.watchRedisSettings(listener),
      ownAddress: node.clientAddress,
      endpointOf: () => ({ host: '127.0.0.1', port: portOf(server) }),
      failed: (error) => {
        throw error
      },
    })
    return server
  }
  const [plain, cluster] = [await open(false), await open(true)]
  return {
    address: plain.address,
    clientAddress: node.clientAddress,
    port: portOf(plain),
    clusterPort: portOf(cluster),
    close: async () => {
      await Promise.all([plain.close(), cluster.close()])
      await node.stop()
    },
  }
}

const portOf = ({ address }: RedisServer): number => Number(address.split(':').at(-1))

/** The Redis clients use the plain port by default. At the cluster port, they share their keys with `cache`, and a full cache evicts. */
export async function startWithClients(
  options: TestServerOptions & { readonly clientsAt?: RedisPortKind } = {},
): Promise<ServerWithClients> {
  const server = await startTestServer(options)
  const cache = await connect(server.clientAddress)
  const port = options.clientsAt === 'cluster' ? server.clusterPort : server.port
  const [redis, other] = [new Redis(port), new Redis(port)]
  return {
    ...server,
    redis,
    other,
    cache,
    close: async () => {
      redis.disconnect()
      other.disconnect()
      await cache.close()
      await server.close()
    },
  }
}
