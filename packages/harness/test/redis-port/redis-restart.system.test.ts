// Clients in cluster mode find all keys after a node has restarted. Three ports in front of one node play the three nodes.
import { type Cache, connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import { openRedisServer, redisCodec, type RedisServer } from '@quorate/redis'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Cluster } from 'ioredis'
import { createCluster } from 'redis'
import { afterAll, beforeAll, expect, it } from 'vitest'

const NAMES = ['n1', 'n2', 'n3']
const KEYS = Array.from({ length: 300 }, (_, at) => `key:${at}`)
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-redis-restart-'))
const node = createNode({ name: 'n1', dataDirectory: directory, shards: 1 })
const servers = new Map<string, RedisServer>()
const ports = new Map<string, number>()

/** Connects a client whose map shows the three nodes. */
async function connectAsThree(): Promise<Cache> {
  const cache = await connect(node.clientAddress, { codec: redisCodec })
  const map = {
    ...cache.shardMap(),
    nodes: NAMES.map((name) => ({ name, dirId: name.repeat(16), clientAddress: name })),
    groups: [{ group: 1, replicas: NAMES.map((name) => ({ node: name.repeat(16) })) }],
  }
  return Object.assign(cache, { shardMap: () => map })
}

async function start(name: string): Promise<void> {
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: ports.get(name) ?? 0,
    isCluster: true,
    ownAddress: name,
    endpointOf: (other) => ({ host: '127.0.0.1', port: ports.get(other.name) ?? 0 }),
    isAway: (other) => !servers.has(other),
    connect: connectAsThree,
    openMessages: (token, listener) => node.openMessages(token, listener),
    openShare: (address, resume) => node.openShare(address, resume),
    failed: (error) => {
      throw error
    },
  })
  ports.set(name, Number(server.address.split(':').at(-1)))
  servers.set(name, server)
}

async function stop(name: string): Promise<void> {
  const server = servers.get(name)
  servers.delete(name)
  await server?.close()
}

beforeAll(async () => {
  await node.start()
  await Promise.all(NAMES.map(start))
})
afterAll(async () => {
  await Promise.all(NAMES.map(stop))
  await node.stop()
  rmSync(directory, { recursive: true })
})

async function ioredis() {
  const cluster = new Cluster([{ host: '127.0.0.1', port: ports.get('n1') ?? 0 }]).on(
    'error',
    () => undefined,
  )
  const masters = () => cluster.nodes('master')
  return {
    set: (key: string) => cluster.set(key, 1),
    masters: () => masters().length,
    keys: async () => (await Promise.all(masters().map((one) => one.keys('*')))).flat(),
    flush: () => Promise.all(masters().map((one) => one.flushall())),
    close: () => cluster.disconnect(),
  }
}

async function nodeRedis() {
  const rootNodes = [{ url: `redis://127.0.0.1:${ports.get('n1')}` }]
  const cluster = createCluster({ rootNodes, topologyRefreshOnReconnectionAttemptStrategy: 1 })
  await cluster.on('error', () => undefined).connect()
  return {
    set: (key: string) => cluster.set(key, 1),
    masters: () => cluster.masters.length,
    keys: () => cluster.keys('*'),
    flush: () => cluster.flushAll(),
    close: () => cluster.destroy(),
  }
}

it.each([
  ['ioredis', ioredis],
  ['node-redis', nodeRedis],
])('%s lists each key once, both before and after it has learned that a node is back', async (_, open) => {
  const client = await open()
  const writeAll = () => Promise.all(KEYS.map(client.set))
  const expectAllKeys = async () => expect((await client.keys()).toSorted()).toEqual(KEYS.toSorted())
  await writeAll()
  await stop('n3')
  await expect.poll(client.masters, { timeout: 10_000 }).toBe(2)
  await writeAll()
  await writeAll()
  await start('n3')
  expect(client.masters()).toBe(2)
  await expectAllKeys()
  await writeAll()
  await expect.poll(client.masters, { timeout: 10_000 }).toBe(3)
  await writeAll()
  await expectAllKeys()
  await client.flush()
  expect(await client.keys()).toEqual([])
  client.close()
})
