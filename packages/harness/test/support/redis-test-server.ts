// A node with a Redis server, in this process.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Cache, connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import type { Program, RawClient } from '@quorate/protocol'
import { openRedisServer, redisCodec } from '@quorate/redis'
import { Redis } from 'ioredis'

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

/** Makes the port take the fallback for all but collections, as in a cluster whose level has not risen. */
export function withoutPrograms(cache: Cache): Cache {
  const run = (cache as Cache & RawClient).runProgram.bind(cache)
  return Object.assign(cache, {
    runProgram: async (program: Program) => (program.raisesLevel ? run(program) : null),
  })
}

export async function startTestServer({
  withSnapshot: through = (cache) => cache,
  maxBytes,
}: TestServerOptions = {}): Promise<TestRedisServer> {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-redis-door-'))
  const node = createNode({
    name: 'n1',
    dataDirectory: path.join(directory, 'n1'),
    ...(maxBytes !== undefined && { maxBytes }),
  })
  await node.start()
  let port = 0
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    connect: async () => through(await connect(node.clientAddress, { codec: redisCodec })),
    openMessages: (token, listener) => node.openMessages(token, listener),
    openShare: (address, resume) => node.openShare(address, resume),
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
      rmSync(directory, { recursive: true, force: true })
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
