// What clients are told of the shard map while members change (docs/internals/shards.md, "The map at the clients").
import { isRoutingEquivalent } from '@quorate/cluster'
import { limits, type MapGroup, type ShardMap } from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { describe, expect, it } from 'vitest'
import { MapFrames } from '../../../src/server/native/map-frames.ts'
import { MAP_PUSH_MS, ClientMapState, MapPushes } from '../../../src/server/native/map-pushes.ts'
import { TestCluster } from '../../support/cluster.ts'
import { isOpen } from '../../support/members.ts'
import { VirtualProcess } from '../../support/virtual-process.ts'

const SHARDS = 64
const NEW_HOSTS = ['n4', 'n5', 'n6']

/** Returns the names of all nodes that host a shard. */
const hostsIn = ({ nodes, groups }: ShardMap): Set<string> =>
  new Set(
    groups.flatMap(({ group, replicas }) =>
      group === 0 ? [] : replicas.map((one) => nodes.find(({ dirId }) => dirId === one.node)?.name ?? ''),
    ),
  )

it('while all replicas of 64 shards move, a client gets at most one map a second, and the newest before its node stops', async () => {
  const cluster = new TestCluster({ shards: SHARDS })
  const poll = async (condition: () => boolean): Promise<void> =>
    expect(await cluster.time.run(120_000, condition, 50)).toBe(true)
  cluster.start()
  await poll(() => {
    const shards = cluster.machines.flatMap((machine) => machine.status()?.shards ?? [])
    return shards.filter(({ role, slots }) => role === 'leader' && slots > 0).length === SHARDS
  })
  for (const name of NEW_HOSTS) cluster.join(name)
  await poll(() => cluster.leader(0)?.shard(0)?.voters.length === 5 && !isOpen(cluster, 0))
  const client = await cluster.client('n1')
  const leader = await cluster.served(0)
  const before = leader.status()?.mapEpoch ?? 0
  const beganAt = client.nowMs
  const groups = Array.from({ length: SHARDS }, (_, at) => at + 1)
  await cluster.wait(
    Promise.all(groups.map(async (group) => leader.node?.changeMembership(group, NEW_HOSTS))),
    60_000,
  )
  await cluster.wait(client.get('key'))
  expect(client.epochReported).toBeLessThanOrEqual(client.maps.at(-1)?.map.epoch ?? 0)
  const moved = cluster.machine('n1')
  await poll(() => moved.status()?.changes.length === 0)
  const seconds = Math.ceil((client.nowMs - beganAt) / 1_000)
  const made = (moved.status()?.mapEpoch ?? 0) - before
  const [welcome, ...pushed] = client.maps
  // Assigned, claimed and settled: each change makes three maps at least.
  expect(made).toBeGreaterThanOrEqual(3 * SHARDS)
  expect(pushed.length).toBeLessThanOrEqual(seconds)
  for (const [at, { atMs }] of pushed.slice(1).entries())
    expect(atMs - (pushed[at]?.atMs ?? 0)).toBeGreaterThanOrEqual(MAP_PUSH_MS - 1)
  await cluster.wait(moved.stop())
  await poll(() => client.closed !== null)
  expect(client.maps.map(({ map }) => [...hostsIn(map)].toSorted()).at(-1)).toEqual(NEW_HOSTS)
  const bytes = client.maps.slice(1).reduce((sum, one) => sum + one.bytes, 0)
  expect(bytes).toBeLessThan((seconds + 1) * 1.1 * (welcome?.bytes ?? 0))
}, 180_000)

const dirId = (at: number): string => String(at).repeat(32)
const group = (hosts: readonly number[], target: readonly number[] | null): MapGroup => ({
  group: 1,
  replicas: hosts.map((host) => ({ incarnation: host, node: dirId(host) })),
  founders: [],
  change: target === null ? null : { id: 1, target, cancelled: false, term: 0 },
  foundedAt: 1,
})

/** A node `n1` with one client, whose map changes as the test says. */
class MapPushServer {
  readonly time = new VirtualTime()
  readonly client = new ClientMapState()
  readonly got: string[] = []
  readonly pushes: MapPushes
  map: ShardMap

  constructor() {
    const nodes = [1, 2, 3, 4].map((at) => ({
      dirId: dirId(at),
      name: `n${at}`,
      peerAddress: `p${at}`,
      clientAddress: `c${at}`,
    }))
    this.map = {
      clusterId: 'c'.repeat(32),
      epoch: 1,
      nodes,
      nextIncarnation: 9,
      leaving: [],
      removed: [],
      groups: [group([1, 2, 3], null)],
      bytesMax: 0,
      slots: new Uint32Array(limits.slots).fill(1),
    }
    const pushMap = (map: ShardMap): void => {
      this.client.pushed(map, this.time.nowMs)
      this.got.push(`${map.epoch} at ${this.time.nowMs}`)
    }
    this.pushes = new MapPushes({
      timers: new VirtualProcess(this.time).timers,
      service: { identity: () => ({ name: 'n1' }), map: () => this.map, now: () => this.time.nowMs },
      clients: [{ map: this.client, pushMap }],
    })
  }

  change(hosts: readonly number[], target: readonly number[] | null = null): void {
    this.map = { ...this.map, epoch: this.map.epoch + 1, groups: [group(hosts, target)] }
    this.pushes.changed()
  }
}

describe('map pushes', () => {
  it('a client gets the first changed map at once, and then only the newest map a second later', async () => {
    const server = new MapPushServer()
    server.change([1, 2])
    expect(server.got).toEqual([])
    server.client.welcomed(server.map)
    for (const hosts of [
      [2, 3],
      [3, 4],
      [1, 4],
    ])
      server.change(hosts)
    await server.time.run(5_000)
    expect(server.got).toEqual(['3 at 0', '5 at 1000'])
  })

  it('a client gets no map for the intermediate steps of a change, and replies name no newer epoch than its map has', async () => {
    const server = new MapPushServer()
    server.client.welcomed(server.map)
    server.change([1, 2, 3, 4], [2, 3, 4])
    server.change([1, 2, 3, 4], [2, 3, 4])
    await server.time.run(5_000)
    expect([server.got, server.client.epoch]).toEqual([[], 1])
    server.change([2, 3, 4])
    expect([server.got, server.client.epoch]).toEqual([['4 at 5000'], 4])
  })

  it('a client is not sent a map that it got from another node, but is sent any map that it lacks', async () => {
    const server = new MapPushServer()
    server.client.welcomed(server.map)
    server.change([1, 2])
    server.change([2, 3])
    server.client.reported(3, server.map, 10)
    await server.time.run(5_000)
    expect(server.got).toEqual(['2 at 0'])
    // Nobody here knows what map 9 says, so that the next one may differ.
    server.client.reported(9, server.map, 5_000)
    server.map = { ...server.map, epoch: 9 }
    server.change([2, 3])
    await server.time.run(5_000)
    expect(server.got.slice(1)).toEqual(['10 at 6000'])
  })

  it('a stopping node sends a client its pending map at once, and no map afterwards', async () => {
    const server = new MapPushServer()
    server.client.welcomed(server.map)
    server.change([1, 2])
    server.change([2, 3])
    server.pushes.flush()
    await server.time.run(5_000)
    expect(server.got).toEqual(['2 at 0', '3 at 0'])
  })
})

it('a map is encoded once for all clients that read the same form', () => {
  const { map } = new MapPushServer()
  const frames = new MapFrames()
  const one = frames.push(map, 'packed')
  expect(frames.push(map, 'runs')).not.toBe(one)
  expect(frames.push(map, 'packed')).toBe(one)
  expect(frames.push({ ...map, epoch: 2 }, 'packed')).not.toBe(one)
  expect(isRoutingEquivalent(map, { ...map, epoch: 2 })).toBe(true)
})
