// The stores compared in the `near-controls` run, each with client-side caching configured as its documentation describes.
import { connect } from '@quorate/client'
import { createRealRuntime } from '@quorate/runtime'
import { createWebSocketNetwork } from '@quorate/transport'
import { mkdtempSync } from 'node:fs'
import path from 'node:path'
import { etcd } from '../../store/etcd.ts'
import { flagsOf } from '../../store/flags.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { singleRedis } from '../../store/redis.ts'
import { type Server, startServers } from '../../store/servers.ts'
import type { Contender } from './contender.ts'
import { EtcdGrpcClient } from './etcd-grpc.ts'

const TIMEOUT_MS = 60_000

const quorate: Contender = {
  name: 'quorate',
  start: async (directory) => {
    const cluster = await QuorateCluster.open({ nodes: 1, shards: 1, directory })
    await cluster.start(TIMEOUT_MS)
    await cluster.close()
    return {
      address: cluster.endpoints.join(),
      connect: async (address) => {
        // Redirect every dial to `address`. The client would otherwise dial the address in the shard map, and bypass the faulty link.
        const real = createWebSocketNetwork()
        const runtime = createRealRuntime({
          network: {
            dial: (_, handlers) => real.dial(address, handlers),
            listen: (at, accept) => real.listen(at, accept),
          },
        })
        const cache = await connect([address], {
          runtime,
          nearCacheBytes: 1_000_000,
          consistency: 'lease',
          timeout: TIMEOUT_MS,
        })
        const strings = cache.keyspace<string>('text:')
        return {
          get: async (key) => (await strings.get(key)) ?? null,
          set: (key, value) => strings.set(key, value),
          close: () => cache.close({ timeout: 1000 }),
        }
      },
      kill: () => cluster.kill(),
    }
  },
}

/**
 * Runs etcd's Go library `clientv3/leasing` through a gRPC proxy. Each client gets its own proxy, and all proxies must use the same leasing
 * prefix.
 */
const leasingProxy = (endpoints: string): Server => ({
  ports: ['client'],
  command: (machine) => ({
    program: 'etcd',
    arguments: [
      'grpc-proxy',
      'start',
      ...flagsOf({
        endpoints,
        'listen-addr': machine.address('client').listen,
        'experimental-leasing-prefix': 'leases/',
      }),
    ],
  }),
})

const etcdLeasing: Contender = {
  name: 'etcd',
  start: async (directory) => {
    const server = await startServers(etcd, 1, directory)
    return {
      address: server.endpoints.join(),
      connect: async (address) => {
        const proxy = await startServers(
          leasingProxy(address),
          1,
          mkdtempSync(path.join(directory, 'proxy-')),
        )
        const client = new EtcdGrpcClient(proxy.endpoints.join())
        return {
          get: (key) => client.get(key),
          set: (key, value) => client.set(key, value),
          close: () => (client.close(), proxy.kill()),
        }
      },
      kill: () => server.kill(),
    }
  },
}

const redisTracking: Contender = {
  name: 'redis',
  start: async (directory) => {
    // Imported lazily, so that other runs do not pay for loading it.
    const { createClient } = await import('redis')
    const server = await startServers(singleRedis(), 1, directory)
    return {
      address: server.endpoints.join(),
      connect: async (address) => {
        const client = createClient({
          url: `redis://${address}`,
          RESP: 3,
          clientSideCache: { maxEntries: 1000 },
          // With pings and a timeout the client notices a dead connection, and then empties its cache.
          pingInterval: 1000,
          socket: { socketTimeout: 5000, reconnectStrategy: () => 100 },
        })
        // Ignore connection errors: the faults cause them, and the client reconnects.
        client.on('error', () => {})
        await client.connect()
        return {
          get: (key) => client.get(key),
          set: (key, value) => client.set(key, value),
          close: () => client.destroy(),
        }
      },
      kill: () => server.kill(),
    }
  },
}

export const contenders: readonly Contender[] = [quorate, etcdLeasing, redisTracking]
