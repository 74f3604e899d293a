// A client reports on itself and its cluster: events, tracing channels, health, topology.
import { subscribe, tracingChannel, unsubscribe } from 'node:diagnostics_channel'
import { expect, test } from 'vitest'
import type { Cache, CommandTrace } from '../../src/index.ts'
import { createMap, must } from '../support/fake-cluster.ts'
import { createScripted, ending, refused } from '../support/scripted.ts'

function recordEvents(cache: Cache): string[] {
  const observed: string[] = []
  cache.on('ready', ({ address }) => observed.push(`ready ${address}`))
  cache.on('topology', ({ epoch }) => observed.push(`topology ${epoch}`))
  cache.on('leader', ({ shard, address }) => observed.push(`leader ${shard} ${address}`))
  cache.on('reconnecting', ({ address, code }) => observed.push(`reconnecting ${address} ${code}`))
  cache.on('close', ({ type }) => observed.push(type))
  return observed
}

test('a client emits events for connections, leader changes, newer maps and close', async () => {
  const { cluster, cache } = await createScripted()
  const { time } = cluster
  const observed = recordEvents(cache)
  cluster.group(1).leader = 'n3:7400'
  await time.until(cache.set('key', 1))
  expect(observed).toEqual(['ready n3:7400', 'leader 1 n3:7400'])
  observed.length = 0
  for (const connection of cluster.node(2).connections) connection.close()
  await time.run(50)
  expect(observed).toEqual(['reconnecting n3:7400 CANNOT_CONNECT'])
  observed.length = 0
  const map = createMap(cluster.nodes, 1, 11)
  cluster.map = map
  cluster.send(cluster.node(0), { type: 'map', map })
  await time.run(50)
  expect(observed).toEqual(['topology 11'])
  observed.length = 0
  await time.until(cache.close())
  await time.until(cache.close())
  expect(observed).toEqual(['close'])
})

test('an observer that throws causes an error event, and all operations still finish', async () => {
  const mistake = new Error('mine')
  const { cluster, cache } = await createScripted({
    observer: ({ op }) => {
      if (op === 'incr') throw mistake
    },
  })
  const errors: unknown[] = []
  cache.on('error', ({ error }) => errors.push(error))
  const fail = (): never => {
    throw mistake
  }
  const operations = [
    cache.set('key', 1),
    cache.incr('number'),
    cache.getMany(['key'], { observer: fail }),
    cache.get('key'),
    cache.get('', { observer: fail }).catch(() => 'refused'),
  ]
  expect(await cluster.time.until(Promise.all(operations))).toHaveLength(5)
  expect(errors).toEqual([mistake, mistake])
  await cluster.time.until(cache.close())
})

test('a malformed frame from a node causes an error event, and is harmless without a listener', async () => {
  const { cluster, cache } = await createScripted()
  const { time } = cluster
  const confuse = () => {
    for (const connection of cluster.node(0).connections) connection.send(new Uint8Array([255, 1, 2]))
  }
  confuse()
  await time.run(50)
  await time.until(cache.set('key', 1))
  const errors: unknown[] = []
  const stop = cache.on('error', ({ error }) => errors.push(error))
  confuse()
  await time.run(50)
  expect(errors).toEqual([expect.objectContaining({ code: 'BAD_FRAME' })])
  await time.until(cache.set('key', 2))
  stop()
  confuse()
  await time.run(50)
  expect(errors).toHaveLength(1)
  await time.until(cache.close())
})

test('a listener that throws causes an error event, and the other listeners still run', async () => {
  const { cluster, cache } = await createScripted()
  const mistake = new Error('mine')
  const errors: unknown[] = []
  let others = 0
  cache.on('leader', () => {
    throw mistake
  })
  cache.on('leader', () => (others += 1))
  cache.on('error', ({ error }) => errors.push(error))
  cache.on('error', () => {
    throw mistake
  })
  cluster.group(1).leader = 'n3:7400'
  await cluster.time.until(cache.set('key', 1))
  expect({ errors, others }).toEqual({ errors: [mistake], others: 1 })
  await cluster.time.until(cache.close())
})

test('a tracer sees the start, end and outcome of each operation, but nothing of untraced operations', async () => {
  const { cluster, cache, say } = await createScripted()
  const traces: { readonly event: string; readonly trace: CommandTrace }[] = []
  const note =
    (event: string) =>
    (trace: CommandTrace): void =>
      void traces.push({ event, trace: { ...trace } })
  const channel = tracingChannel<string, CommandTrace>('quorate:command')
  const subscribers = {
    start: note('start'),
    end: () => undefined,
    asyncStart: note('asyncStart'),
    asyncEnd: () => undefined,
    error: note('error'),
  }
  await cluster.time.until(cache.set('untraced', 1))
  channel.subscribe(subscribers)
  const version = await cluster.time.until(cache.set('key', 1))
  say(refused('VALUE_TOO_LARGE'))
  const failed = await ending(cluster.time.until(cache.set('key', 2)))
  channel.unsubscribe(subscribers)
  await cluster.time.until(cache.set('untraced', 1))
  expect(version.version).toBeGreaterThan(0)
  expect(failed).toEqual({ code: 'VALUE_TOO_LARGE', outcome: 'not-done' })
  expect(traces.map(({ event }) => event)).toEqual(['start', 'asyncStart', 'start', 'error', 'asyncStart'])
  const key = new TextEncoder().encode('key')
  expect(traces[1]?.trace).toMatchObject({
    'db.system.name': 'quorate',
    'db.operation.name': 'set',
    'quorate.key': key,
    'quorate.outcome': 'ok',
    'quorate.attempts': 1,
    'quorate.shard': 1,
  })
  expect(traces[3]?.trace).toMatchObject({ 'quorate.outcome': 'not-done', 'error.type': 'VALUE_TOO_LARGE' })
  await cluster.time.until(cache.close())
})

test('retries, connections, leaders and maps are published on separate diagnostics channels', async () => {
  const { cluster, cache, say } = await createScripted()
  const observed: unknown[] = []
  const note = (message: unknown, name: string | symbol): void => void observed.push([name, message])
  const names = ['quorate:retry', 'quorate:connect', 'quorate:leader', 'quorate:topology']
  for (const name of names) subscribe(name, note)
  say(refused('NOT_LEADER', 'n3:7400'))
  cluster.group(1).leader = 'n3:7400'
  await cluster.time.until(cache.set('key', 1))
  for (const name of names) unsubscribe(name, note)
  expect(observed).toEqual([
    ['quorate:retry', { op: 'set', attempts: 1, code: 'NOT_LEADER' }],
    ['quorate:connect', { type: 'ready', address: 'n3:7400' }],
    ['quorate:leader', { shard: 1, address: 'n3:7400' }],
  ])
  await cluster.time.until(cache.close())
})

test('topology shows the shards with their replicas, slots and leaders as this client knows them', async () => {
  const { cluster, cache } = await createScripted()
  expect(cache.topology()).toEqual({
    clusterId: cluster.map.clusterId,
    epoch: 10,
    nodes: cluster.nodes.map(({ name, address }) => ({ name, clientAddress: address })),
    shards: [{ shard: 1, leader: 'n1:7400', replicas: [...cluster.addresses], slots: 16_384 }],
  })
  await cluster.time.until(cache.close())
})

test('health reports whether the cluster is healthy, degraded, or has a shard without a leader', async () => {
  const { cluster, cache } = await createScripted()
  const shard = (group: number, role: string, extra: object = {}) => ({
    group,
    role,
    term: 1,
    servesReads: true,
    state: 'live',
    ...extra,
  })
  const all = (role: string) => ({ shards: [shard(0, role), shard(1, role)] })
  const health = () => cluster.time.until(cache.health({ timeout: 200 }))
  cluster.statusOf = (node) => all(node.name === 'n1' ? 'leader' : 'follower')
  expect(await health()).toMatchObject({
    status: 'ok',
    shards: [
      { shard: 0, leader: 'n1', replicas: 3, live: 3 },
      { shard: 1, leader: 'n1', replicas: 3, live: 3 },
    ],
  })
  // Two nodes say that they lead: n1 has not heard yet of the newer term.
  cluster.statusOf = (node) =>
    node.name === 'n1'
      ? all('leader')
      : { shards: [shard(0, 'follower'), shard(1, node.name === 'n2' ? 'leader' : 'follower', { term: 2 })] }
  expect((await health()).shards[1]).toMatchObject({ leader: 'n2' })
  cluster.statusOf = (node) => (node.name === 'n3' ? null : all(node.name === 'n1' ? 'leader' : 'follower'))
  const degraded = await health()
  expect(degraded.status).toBe('degraded')
  expect(must(degraded.nodes[2])).toMatchObject({ name: 'n3', error: 'TIMEOUT' })
  cluster.statusOf = () => all('follower')
  expect((await health()).status).toBe('unavailable')
  cluster.statusOf = () => ({ shards: [null, 5, { group: 'x' }] })
  expect((await health()).status).toBe('unavailable')
  await cluster.time.until(cache.close())
})
