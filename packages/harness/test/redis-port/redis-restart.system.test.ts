// Clients in cluster mode find all keys after a change of the nodes. Several ports in front of one node play the nodes.
import { connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import type { ShardMap } from '@quorate/protocol'
import { createSharedState, openRedisServer, redisCodec, type RedisServer } from '@quorate/redis'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Cluster, type ClusterOptions, Redis } from 'ioredis'
import { createCluster } from 'redis'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest'

const NAMES = ['n1', 'n2', 'n3']
const JOINING = ['n4', 'n5', 'n6']
const KEYS = Array.from({ length: 300 }, (_, at) => `key:${at}`)
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-redis-restart-'))
const node = createNode({ name: 'n1', dataDirectory: directory, shards: 1 })
const shared = createSharedState()
/** The ports' clock. A test moves it past their grace periods. */
let nowMs = Date.now()
const servers = new Map<string, RedisServer>()
const ports = new Map<string, number>()

/** The map that the ports see. */
let map: ShardMap

function setMembers(names: readonly string[], leaving: readonly string[] = []): void {
  map = {
    ...node.portLink().shardMap(),
    nodes: names.map((name) => ({ name, dirId: name.repeat(16), clientAddress: name })),
    groups: [{ group: 1, replicas: names.map((name) => ({ node: name.repeat(16) })) }],
    leaving: leaving.map((name) => name.repeat(16)),
  } as unknown as ShardMap
}

async function start(name: string): Promise<void> {
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: ports.get(name) ?? 0,
    isCluster: true,
    ownAddress: name,
    endpointOf: (other) => ({ host: '127.0.0.1', port: ports.get(other.name) ?? 0 }),
    isAway: (other) => !servers.has(other),
    connect: () => connect(node.clientAddress, { codec: redisCodec }),
    contact: { ...node.portLink(), shardMap: () => map },
    shared,
    now: () => nowMs,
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

beforeAll(() => node.start())
beforeEach(async () => {
  setMembers(NAMES)
  await Promise.all(NAMES.map(start))
})
afterEach(() => Promise.all([...servers.keys()].map(stop)))
afterAll(async () => {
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
  // The client has just listed these keys, so it gets MOVED only when it keeps using them.
  const work = async () => ((nowMs += 1_000), await writeAll(), client.masters())
  await expect.poll(work, { timeout: 10_000 }).toBe(3)
  await writeAll()
  await expectAllKeys()
  await client.flush()
  expect(await client.keys()).toEqual([])
  client.close()
})

it.each([
  ['ioredis', ioredis],
  ['node-redis', nodeRedis],
])('%s with few keys misses no key, and follows a replacement of all nodes', async (_, open) => {
  const client = await open()
  const plain = new Redis(ports.get('n1') ?? 0, '127.0.0.1').on('error', () => undefined)
  onTestFinished(() => (client.close(), plain.disconnect()))
  await Promise.all(KEYS.map((key) => plain.set(key, 1)))
  const work = async (): Promise<number> => {
    nowMs += 1_000
    await Promise.all(KEYS.slice(0, 20).flatMap((key) => [client.set(key), plain.get(key)]))
    return client.masters()
  }
  await work()
  await Promise.all(JOINING.map(start))
  for (const leaving of [[], NAMES]) {
    setMembers([...NAMES, ...JOINING], leaving)
    expect(new Set(await client.keys())).toEqual(new Set(KEYS))
    await expect.poll(work, { timeout: 10_000 }).toBe(6 - leaving.length)
    await work()
  }
  await Promise.all(NAMES.map(stop))
  expect(new Set(await client.keys())).toEqual(new Set(KEYS))
})

it('ioredis has one subscription for each sharded channel after a join', async () => {
  const port = ports.get('n1') ?? 0
  const cluster = new Cluster([{ host: '127.0.0.1', port }], { shardedSubscribers: true })
  const plain = new Redis(port, '127.0.0.1')
  onTestFinished(() => (cluster.disconnect(), plain.disconnect()))
  const channels = KEYS.slice(0, 30)
  await Promise.all(channels.map((key) => cluster.get(key)))
  for (const channel of channels) await cluster.ssubscribe(channel)
  await start('n4')
  setMembers([...NAMES, 'n4'])
  // Each port notices the change at these commands, before the clock moves.
  await Promise.all(channels.map((key) => cluster.get(key)))
  cluster.refreshSlotsCache()
  const receivers = () => Promise.all(channels.map((channel) => plain.spublish(channel, '')))
  await expect.poll(receivers, { timeout: 10_000 }).toContain(2)
  await expect.poll(() => ((nowMs += 1_000), receivers()), { timeout: 10_000 }).toEqual(channels.map(() => 1))
})

async function openCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = new Cluster([{ host: '127.0.0.1', port: ports.get('n1') ?? 0 }], options)
  onTestFinished(() => cluster.disconnect())
  await once(cluster, 'ready')
  return cluster
}

/** Each port sees the map before and after the join. */
async function join(): Promise<void> {
  const witness = await openCluster()
  await Promise.all(KEYS.map((key) => witness.set(key, 1)))
  await start('n4')
  setMembers([...NAMES, 'n4'])
  await Promise.all(witness.nodes('master').map((master) => master.keys('none')))
}

it('after a join, clients with the old and the new map list all keys, and read each at the master that listed it', async () => {
  const outdated = await openCluster({ enableReadyCheck: false })
  await join()
  expect(outdated.nodes('master').map(({ status }) => status)).toEqual(['wait', 'wait', 'wait'])
  for (const cluster of [outdated, await openCluster()]) {
    const read = new Set<string>()
    for (const master of cluster.nodes('master'))
      for (const key of await master.keys('*')) {
        nowMs += 200
        if ((await master.get(key)) === '1') read.add(key)
      }
    expect(read).toEqual(new Set(KEYS))
  }
})

it('ioredis keeps its old sharded subscriptions until it has reloaded the map, although it subscribes to more', async () => {
  const [idle, busy] = [
    await openCluster({ shardedSubscribers: true }),
    await openCluster({ shardedSubscribers: true }),
  ]
  const plain = new Redis(ports.get('n1') ?? 0, '127.0.0.1')
  onTestFinished(() => plain.disconnect())
  const channels = KEYS.slice(0, 30)
  for (const cluster of [idle, busy]) for (const channel of channels) await cluster.ssubscribe(channel)
  await join()
  // A client on a busy machine takes long to reload the map, and this one never does.
  const reloads = vi.spyOn(idle, 'refreshSlotsCache').mockReturnValue()
  for (const channel of ['a', 'b', 'c']) await idle.ssubscribe(channel)
  busy.refreshSlotsCache()
  const receivers = () => Promise.all(channels.map((channel) => plain.spublish(channel, '')))
  await expect.poll(receivers, { timeout: 10_000 }).toContain(3)
  await expect.poll(() => ((nowMs += 1_000), receivers()), { timeout: 10_000 }).toEqual(channels.map(() => 2))
  expect(reloads).not.toHaveBeenCalled()
})

it.each([2, 3] as const)(
  'an idle ioredis client beside a reloading one misses no message, and both end with one subscription: RESP%i',
  async (protocol) => {
    const options = { shardedSubscribers: true, redisOptions: { protocol } }
    const [idle, busy] = [await openCluster(options), await openCluster(options)]
    const plain = new Redis(ports.get('n1') ?? 0, '127.0.0.1')
    onTestFinished(() => plain.disconnect())
    // The slot of this channel moves to n4. It is the only channel, so neither client shows its old node that it has reloaded.
    const channel = 'a'
    const [published, received] = [new Set<string>(), new Set<string>()]
    idle.on('smessage', (_: string, message: string) => received.add(message))
    const receivers = (): Promise<number> => {
      const message = String(published.size)
      published.add(message)
      nowMs += 1_000
      return plain.spublish(channel, message)
    }
    for (const cluster of [idle, busy]) await cluster.ssubscribe(channel)
    await join()
    // The idle client is slow to reload, so messages are published between the request and its new subscription.
    const reloads = vi.spyOn(idle, 'refreshSlotsCache').mockReturnValue()
    busy.refreshSlotsCache()
    await expect.poll(receivers, { timeout: 10_000 }).toBe(3)
    await expect
      .poll(() => receivers().then(() => reloads.mock.calls.length), { timeout: 10_000 })
      .toBeGreaterThan(0)
    expect(await receivers()).toBe(3)
    reloads.mockRestore()
    await expect.poll(receivers, { timeout: 10_000 }).toBe(2)
    await expect.poll(() => received, { timeout: 10_000 }).toEqual(published)
  },
)
