// How a client finds the cluster, the leader and a newer map.
import { inspect } from 'node:util'
import { encodeServerFrame } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { parseTarget } from '../../src/connect/target.ts'
import { connect } from '../../src/index.ts'
import { Topology } from '../../src/route/topology.ts'
import { createFakeCluster, createMap, must } from '../support/fake-cluster.ts'
import { createScripted, ending, refused } from '../support/scripted.ts'

describe('connect', () => {
  test('connect needs only one working endpoint, at any position in the list', async () => {
    const cluster = await createFakeCluster()
    const { time, runtime } = cluster
    const target = `quorate://nobody:1,nobody:2,${cluster.node(2).address}`
    const cache = await time.until(connect(target, { runtime }))
    expect(await time.until(cache.incr('key'))).toBe(1)
  })

  test('connect skips an endpoint that hangs', async () => {
    const cluster = await createFakeCluster()
    const { time, runtime } = cluster
    cluster.hub.partition((from, to) => from === 'n1' || to === 'n1')
    const startedAt = time.nowMs
    await time.until(connect(cluster.addresses, { runtime }))
    expect(time.nowMs - startedAt).toBeLessThan(300)
  })

  test('connect fails with CANNOT_CONNECT within the timeout if no node answers, and leaves no timer behind', async () => {
    const cluster = await createFakeCluster()
    const { time, runtime } = cluster
    const startedAt = time.nowMs
    const end = await time.until(ending(connect(['nobody:1', 'nobody:2'], { runtime, timeout: 700 })))
    expect(end).toEqual({ code: 'CANNOT_CONNECT', outcome: 'not-done' })
    expect(time.nowMs - startedAt).toBeLessThan(710)
    await time.run(10)
    expect(time.armed()).toBe(0)
  })

  test('connect finds a node that starts while the client is connecting', async () => {
    const cluster = await createFakeCluster()
    const { time, runtime } = cluster
    cluster.hub.disconnect('n1')
    const cache = connect([cluster.node(0).address], { runtime })
    await time.run(1_000)
    await cluster.listen(cluster.node(0))
    expect(await time.until((await time.until(cache)).incr('key'))).toBe(1)
  })

  test('connect waits for a cluster that has not been formed yet', async () => {
    const cluster = await createFakeCluster()
    const { time, runtime } = cluster
    const formed = cluster.map
    cluster.map = { ...formed, epoch: 1, slots: new Uint32Array(16_384) }
    const early = await time.until(ending(connect(cluster.addresses, { runtime, timeout: 400 })))
    expect(early).toEqual({ code: 'CANNOT_CONNECT', outcome: 'not-done' })
    const cache = connect(cluster.addresses, { runtime })
    await time.run(100)
    cluster.map = formed
    for (const node of cluster.nodes) cluster.send(node, { type: 'map', map: formed })
    expect(await time.until((await time.until(cache)).incr('key'))).toBe(1)
  })

  test('connect fails with PROTOCOL_VERSION if a node has no protocol version in common with the client', async () => {
    const cluster = await createFakeCluster()
    const { time, runtime } = cluster
    await cluster.hub.networkFor('old').listen('old:1', (connection) => ({
      frame: () => {
        connection.send(
          encodeServerFrame({ type: 'unwelcome', code: 'PROTOCOL_VERSION', message: 'too new' }),
        )
        connection.close()
      },
      closed: () => undefined,
    }))
    expect(await time.until(ending(connect('old:1', { runtime, timeout: 300 })))).toEqual({
      code: 'PROTOCOL_VERSION',
      outcome: 'not-done',
    })
  })

  test.each([[''], ['quorate://'], ['host'], ['http://host:1'], [[]], [['host:1', 'x']], ['host:1,,host:2']])(
    'connect refuses the target %j',
    async (target) => {
      expect(await ending(connect(target))).toEqual({ code: 'ARGUMENT_INVALID', outcome: 'not-done' })
    },
  )

  test('a target is a URL or a list, and duplicate addresses are removed', () => {
    expect(parseTarget('quorate://a:1,b:2,a:1').addresses).toEqual(['a:1', 'b:2'])
    expect(parseTarget(['a:1', 'quorate://[::1]:2/']).addresses).toEqual(['a:1', '[::1]:2'])
  })

  test.each([
    ['quorates://a:1,b:2', true, null],
    ['QUORATES://to%2Dken@a:1,b:2', true, 'to-ken'],
    [['quorates://:token@a:1', 'b:2'], true, 'token'],
    [['quorates://name:t@a:1', 'quorates://t@b:2/'], true, 't'],
    ['quorate://100%@a:1,b:2', false, '100%'],
  ])('the target %j determines whether TLS is used, and with which token', (target, isSecure, token) => {
    expect(parseTarget(target)).toEqual({ addresses: ['a:1', 'b:2'], isSecure, token })
  })

  test.each([
    ['quorates://secret@no host'],
    ['http://secret@a:1'],
    [['secret@a:1', 'other-secret@b:1']],
    [['quorates://secret@a:1', 'quorate://b:1']],
    ['quorate://secret%0A@a:1'],
    ['quorate://secret@a:1,'],
  ])('the error for the target %j does not reveal its token', async (target) => {
    const error = await connect(target).catch((reason: unknown) => reason)
    expect(error).toMatchObject({ code: 'ARGUMENT_INVALID' })
    expect(inspect(error, { depth: 9 })).not.toContain('secret')
  })
})

describe('leaders', () => {
  test('the client follows a leader hint at once, and remembers it', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    cluster.group(1).leader = cluster.node(2).address
    const startedAt = cluster.time.nowMs
    await cluster.time.until(cache.set('key', 1))
    expect(cluster.time.nowMs - startedAt).toBeLessThan(15)
    await cluster.time.until(cache.set('key', 2))
    expect(scripted.commands().map(({ node }) => node)).toEqual(['n1', 'n3', 'n3'])
  })

  test('a request for a shard that the map lacks goes to the leader in the newest hint', async () => {
    const { nodes } = await createFakeCluster()
    const topology = new Topology([])
    topology.adopt(createMap(nodes, 2))
    const hint = { from: topology.groupOf(5), to: 9, slots: [5] }
    for (const leader of ['n1:7400', 'n2:7400']) {
      topology.follow({ ...hint, leader })
      expect(topology.addressFor(topology.groupOf(5))).toBe(leader)
      topology.avoid(9, leader)
    }
  })

  test('without a hint, the client asks the replicas in turn, with pauses, until it finds the leader', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    cluster.group(1).leader = null
    const write = cache.set('key', 1)
    await cluster.time.run(600)
    const received = scripted.commands().map(({ node }) => node)
    expect(new Set(received)).toEqual(new Set(['n1', 'n2', 'n3']))
    // After three prompt retries each backoff takes 20-100 ms, so there is no storm.
    expect(received.length).toBeLessThan(80)
    cluster.group(1).leader = cluster.node(1).address
    await cluster.time.until(write)
    expect(scripted.commands().at(-1)?.node).toBe('n2')
  })

  test('the client turns to the other replicas if the former leader no longer hosts the shard (H2)', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    await cluster.time.until(cache.set('key', 1))
    const former = must(scripted.commands().at(-1)?.node)
    cluster.group(1).leader = cluster.node(1).address
    cluster.script = (_received, node) => (node.name === former ? refused('WRONG_SHARD') : 'serve')
    const startedAt = cluster.time.nowMs
    await cluster.time.until(cache.set('key', 2))
    expect(scripted.commands().at(-1)?.node).toBe('n2')
    expect(cluster.time.nowMs - startedAt).toBeLessThan(250)
  })

  test('two nodes that name each other as the leader cause no retry storm', async () => {
    const scripted = await createScripted({ timeout: 1_000 })
    const { cluster, cache } = scripted
    cluster.script = (_received, node) => refused('NOT_LEADER', node.name === 'n1' ? 'n2:7400' : 'n1:7400')
    await cluster.time.until(ending(cache.set('key', 1)))
    expect(cluster.received.length).toBeLessThan(120)
  })

  test('the client switches to the next leader soon after a crash', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    cluster.hub.disconnect('n1')
    cluster.group(1).leader = cluster.node(1).address
    const startedAt = cluster.time.nowMs
    await cluster.time.until(cache.set('key', 1))
    expect(cluster.time.nowMs - startedAt).toBeLessThan(200)
  })

  test('a silent leader costs one attempt, and does not delay the next operation', async () => {
    const scripted = await createScripted({ timeout: 3_000 })
    const { cluster, cache } = scripted
    cluster.hub.partition((from, to) => from === 'n1' || to === 'n1')
    cluster.group(1).leader = cluster.node(1).address
    const startedAt = cluster.time.nowMs
    await cluster.time.until(cache.set('key', 1))
    expect(cluster.time.nowMs - startedAt).toBeLessThan(1_200)
    const again = cluster.time.nowMs
    await cluster.time.until(cache.set('key', 2))
    expect(cluster.time.nowMs - again).toBeLessThan(10)
  })

  test('a silent leader of several shards costs only one attempt in total', async () => {
    const shards = 4
    const scripted = await createScripted({ timeout: 3_000, shards })
    const { cluster, cache } = scripted
    const keys = Array.from({ length: 40 }, (_, at) => `key${at}`)
    await cluster.time.until(Promise.all(keys.map((key) => cache.set(key, 1))))
    expect(new Set(scripted.commands().map(({ request }) => request.group)).size).toBe(shards)
    await cluster.time.run(5)
    cluster.hub.partition((from, to) => from === 'n1' || to === 'n1')
    for (const group of cluster.groups.values()) group.leader = cluster.node(1).address
    const startedAt = cluster.time.nowMs
    for (const key of keys) await cluster.time.until(cache.set(key, 2))
    expect(cluster.time.nowMs - startedAt).toBeLessThan(1_300)
  })

  test('a node that accepts connections but hangs costs a new client one attempt, however many shards it led', async () => {
    const cluster = await createFakeCluster({ shards: 12 })
    const { time, runtime } = cluster
    const cache = await time.until(connect(cluster.node(2).address, { runtime }))
    for (const group of cluster.groups.values()) group.leader = cluster.node(1).address
    cluster.hub.partition((from, to) => from === 'n1' || to === 'n1')
    const startedAt = time.nowMs
    for (let at = 0; at < 40; at += 1) await time.until(cache.set(`key${at}`, 1))
    expect(time.nowMs - startedAt).toBeLessThan(2_000)
  })
})

describe('the map', () => {
  test('H2 many operations on a moved slot share one refresh of the map', async () => {
    const scripted = await createScripted({ shards: 1 })
    const { cluster, cache } = scripted
    // No node sends the new map by itself: the client has to fetch it.
    const next = createMap(cluster.nodes, 1, 11)
    next.slots.fill(2)
    cluster.map = { ...next, groups: createMap(cluster.nodes, 2).groups }
    const groups = cluster.groups as Map<number, unknown>
    groups.set(2, { ...must(cluster.groups.get(1)), group: 2 })
    const hellos = cluster.nodes.map(({ helloCount }) => helloCount)
    await cluster.time.until(
      Promise.all(Array.from({ length: 50 }, (_, index) => cache.set(`key${index}`, index))),
    )
    const fetched = cluster.nodes.reduce(
      (sum, node, index) => sum + node.helloCount - (hellos[index] ?? 0),
      0,
    )
    // One connection is for the map, another may go to a node that was not connected yet.
    expect(fetched).toBeLessThanOrEqual(2)
    // Each call takes a new name, as the old shard's session stays there.
    expect(new Set(scripted.names()).size).toBe(100)
    expect(scripted.commands().at(-1)?.request.group).toBe(2)
  })

  test('the client adopts a pushed map, but ignores an older map and a map of another cluster', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    const older = createMap(cluster.nodes, 1, 9)
    older.slots.fill(0)
    cluster.send(cluster.node(0), { type: 'map', map: older })
    await cluster.time.run(5)
    await cluster.time.until(cache.set('key', 1))
    expect(scripted.commands().map(({ request }) => request.group)).toEqual([1])
    const foreign = { ...createMap(cluster.nodes, 1, 99), clusterId: 'f'.repeat(32) }
    foreign.slots.fill(0)
    cluster.send(cluster.node(0), { type: 'map', map: foreign })
    await cluster.time.run(5)
    // The client leaves the confused node, and loses nothing.
    await cluster.time.until(cache.set('key', 2))
    expect(scripted.commands().every(({ request }) => request.group === 1)).toBe(true)
  })

  test('the client sends no operation to another cluster that takes over the same addresses', async () => {
    const scripted = await createScripted({ timeout: 600 })
    const { cluster, cache } = scripted
    await cluster.time.until(cache.set('key', 1))
    const before = scripted.commands().length
    cluster.map = { ...cluster.map, clusterId: 'f'.repeat(32) }
    for (const { name } of cluster.nodes) cluster.hub.disconnect(name)
    for (const node of cluster.nodes) await cluster.listen(node)
    // The client has to learn first that its connections are gone: what left on them would end as `unknown`.
    await cluster.time.run(50)
    const ends = await cluster.time.until(
      Promise.all([ending(cache.set('key', 2)), ending(cache.get('key'))]),
    )
    expect(ends).toEqual([
      { code: 'WRONG_CLUSTER', outcome: 'not-done' },
      { code: 'WRONG_CLUSTER', outcome: 'not-done' },
    ])
    expect(scripted.commands()).toHaveLength(before)
  })

  test('operations on an unassigned slot wait until a map assigns the slot', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    const nobody = createMap(cluster.nodes, 1, 11)
    nobody.slots.fill(0)
    cluster.map = nobody
    cluster.send(cluster.node(0), { type: 'map', map: nobody })
    await cluster.time.run(5)
    const write = cache.set('key', 1)
    await cluster.time.run(300)
    cluster.map = createMap(cluster.nodes, 1, 12)
    await cluster.time.until(write)
    cluster.map = { ...nobody, epoch: 13 }
    cluster.send(cluster.node(0), { type: 'map', map: cluster.map })
    await cluster.time.run(5)
    expect(await cluster.time.until(ending(cache.set('key', 1, { timeout: 200 })))).toEqual({
      code: 'NO_LEADER',
      outcome: 'not-done',
    })
  })
})
