// A node with a Redis server, in this process.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Cache, connect, type ConnectOptions } from '@quorate/client'
import { createNode, type QuorateNode } from '@quorate/node'
import { createSharedState, openRedisServer, redisCodec } from '@quorate/redis'
import { Redis } from 'ioredis'
import { startMemoryNode } from '../../../testing/src/memory-node.ts'
import { TestTime } from '../../../testing/src/test-time.ts'

export interface TestRedisServer {
  /** `host:port` for Redis clients, and for those of Quorate. */
  readonly address: string
  readonly clientAddress: string
  readonly port: number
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

/** The node has its disk and network in memory, and skips its election timeouts. Only the Redis port is a real socket. */
export async function startMemoryServer({
  withSnapshot,
}: Pick<TestServerOptions, 'withSnapshot'> = {}): Promise<TestRedisServer> {
  const { node, clientRuntime } = await startMemoryNode(new TestTime())
  return serve(node, { codec: redisCodec, runtime: clientRuntime }, withSnapshot)
}

/** Opens a Redis port for a running node. `close` also stops the node. */
async function serve(
  node: QuorateNode,
  options: ConnectOptions,
  through = (cache: Cache): Cache => cache,
): Promise<TestRedisServer> {
  let port = 0
  // A test's clock leaves out the stalls of the process. With `Date`, the port would shift each absolute deadline by their sum.
  const clock = options.runtime?.clock
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    ...(clock !== undefined && { shared: createSharedState(undefined, { now: () => clock.wallMs() }) }),
    connect: async () => through(await connect(node.clientAddress, options)),
    openMessages: (token, listener) => node.openMessages(token, listener),
    openShare: (address, resume) => node.openShare(address, resume),
    watchSettings: (listener) => node.watchRedisSettings(listener),
    ownAddress: node.clientAddress,
    endpointOf: () => ({ host: '127.0.0.1', port }),
    failed: (error) => {
      throw error
    },
  })
  port = Number(server.address.split(':').at(-1))
  return {
    address: server.address,
    clientAddress: node.clientAddress,
    port,
    close: async () => {
      await server.close()
      await node.stop()
    },
  }
}

export async function startWithClients(options: TestServerOptions = {}): Promise<ServerWithClients> {
  const server = await startTestServer(options)
  const cache = await connect(server.clientAddress)
  const [redis, other] = [new Redis(server.port), new Redis(server.port)]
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
