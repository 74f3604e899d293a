// Real clients use real nodes of a simulated world while a shard is added to them: nobody notices more than a short wait.
import { connect } from '@quorate/client'
import { decodeClientFrame, encodeClientFrame, FEATURE_SLOT_MOVES, limits } from '@quorate/protocol'
import type { Connection, Network } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { createProcessNetwork } from '../../src/simulator/cluster/process-network.ts'
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import { clientAddressOf } from '../../src/simulator/cluster/simulated-machine.ts'
import { SimulatedCluster } from '../../src/simulator/cluster/simulated-cluster.ts'
import { SimulatedProcess } from '../../src/simulator/cluster/simulated-process.ts'
import { Trace } from '../../src/simulator/cluster/trace.ts'
import { World } from '../../src/simulator/cluster/world.ts'

const SEED = 1
const CALLERS = 8
const KEYS = 40
const SHARDS = 3

/** Lets a client tell nodes that it knows moves of slots, and counts its connections. */
function announcingSlotMoves(network: Network): { readonly network: Network; readonly dials: () => number } {
  let dials = 0
  const dial: Network['dial'] = (address, handlers): Connection => {
    dials += 1
    const inner = network.dial(address, handlers)
    return {
      remote: inner.remote,
      get bufferedBytes() {
        return inner.bufferedBytes
      },
      close: () => inner.close(),
      send: (bytes) => {
        const frame = decodeClientFrame(bytes)
        const isHello = frame.type === 'hello'
        inner.send(isHello ? encodeClientFrame({ ...frame, features: FEATURE_SLOT_MOVES }) : bytes)
      },
    }
  }
  return { network: { ...network, dial }, dials: () => dials }
}

/** Returns how many slots the shard serves, as its leader says. */
function slotsOf(cluster: SimulatedCluster, group: number): number {
  const replicas = cluster.statuses().flatMap(({ shards }) => shards.filter((shard) => shard.group === group))
  return replicas.find(({ role }) => role === 'leader')?.slots ?? 0
}

it('while a quarter of the slots move to a new shard, no operation fails, applies twice or needs a new connection', async () => {
  const world = new World(SEED, new Trace(), (host) => host.startsWith('n'))
  const { time } = world
  const settings = { balanceLeadersMs: 0 }
  const options = { nodes: 3, spares: 0, shards: SHARDS, settings, maxBytes: 0, removed: () => undefined }
  const cluster = new SimulatedCluster(world, options)
  for (const { name } of cluster.machines) cluster.startNode(name)
  expect(await time.run(60_000, () => cluster.served(), 25)).toBe(true)

  const process = new SimulatedProcess('c1', time)
  const announcing = announcingSlotMoves(createProcessNetwork(process, world.hub.networkFor('c1'), world))
  const random = new SeededRandom(world.seed, 'c1/client')
  const runtime = { clock: process.clock, timers: process.timers, random, network: announcing.network }
  const endpoints = cluster.machines.map(({ name }) => clientAddressOf(name))
  const cache = await time.until(connect(endpoints, { runtime }))

  const load = { isOver: false }
  let slowestMs = 0
  const counts = new Map<string, number>()
  const callers = Array.from({ length: CALLERS }, async (_, caller) => {
    for (let at = caller; !load.isOver; at += 1) {
      const key = `key-${at % KEYS}`
      const startedAt = time.nowMs
      await cache.incr(key)
      counts.set(key, (counts.get(key) ?? 0) + 1)
      slowestMs = Math.max(slowestMs, time.nowMs - startedAt)
      await new Promise<void>((resolve) => void process.timers.after(10, resolve))
    }
  })
  const change = { shards: { do: 'add' } } as const
  cluster.machine('n1').operate({ do: 'change', change }, () => undefined)
  const hasMoved = (): boolean => slotsOf(cluster, SHARDS + 1) === limits.slots / (SHARDS + 1)
  expect(await time.run(60_000, hasMoved, 100)).toBe(true)
  load.isOver = true
  await time.until(Promise.all(callers))
  const found = await time.until(cache.getMany([...counts.keys()]))
  expect(new Map(found)).toEqual(counts)
  expect(announcing.dials()).toBe(3)
  // A slot stands still for some 10 ms, and who comes then asks again after 20 ms at most.
  expect(slowestMs).toBeLessThan(250)
}, 120_000)
