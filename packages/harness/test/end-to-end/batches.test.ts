// The batches of the Redis port on a real client and real nodes, under virtual time (docs/internals/redis-port.md, "Batches").
import {
  decodeProgramReply,
  encodeProgram,
  type Program,
  QuorateError,
  type RawClient,
  slotOf,
} from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { createSimulatedClient } from '../../src/simulator/seed/simulated-client.ts'
import { SimulatedCluster } from '../../src/simulator/cluster/simulated-cluster.ts'
import { Trace } from '../../src/simulator/cluster/trace.ts'
import { World } from '../../src/simulator/cluster/world.ts'
import { smallSegments } from '../support/small-segments.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 120_000 })

const NODES = ['n1', 'n2', 'n3']
const BUDGET_MS = 60_000

function incrementOf(key: string, options: Partial<Program> = {}): Program {
  const commands = [{ database: 0, argv: [Buffer.from('INCR'), Buffer.from(key)] }]
  return { key: Buffer.from(key), body: encodeProgram({ commands }), isReadOnly: false, ...options }
}

/** Starts two shards. The three `keys` have different slots of shard 1, and the value 1. */
async function start() {
  const world = new World(1, new Trace(), (host) => host.startsWith('n'))
  const settings = { ...smallSegments, balanceLeadersMs: 0 }
  const options = { nodes: 3, spares: 0, shards: 2, settings, maxBytes: 0, removed: () => {} }
  const nodes = new SimulatedCluster(world, options)
  for (const name of NODES) nodes.startNode(name)
  const until = async (condition: () => boolean): Promise<void> =>
    expect(await world.until(condition, BUDGET_MS)).toBe(true)
  const wait = <Result>(promise: Promise<Result>): Promise<Result> => world.time.until(promise)
  await until(() => nodes.served())
  const batches = {}
  const [{ cache, batcher }, other] = await wait(
    Promise.all(
      ['c1', 'c2'].map((name) => createSimulatedClient(name, world, nodes, undefined, { batches }).connect()),
    ),
  )
  const raw = cache as unknown as RawClient
  const shardOf = (key: string): number => raw.shardOf(slotOf(Buffer.from(key)))
  const keys = Array.from({ length: 12 }, (_, at) => `key-${at}`)
    .filter((key) => shardOf(key) === 1)
    .slice(0, 3)
  const increment = async (key: string, more?: Partial<Program>): Promise<unknown> => {
    const [end] = await batcher.run([incrementOf(key, more)])
    return end instanceof QuorateError
      ? `${end.code} ${end.outcome}`
      : decodeProgramReply(end.reply).replies[0]
  }
  const incrementAll = (): Promise<unknown[]> => Promise.all(keys.map((key) => increment(key)))
  await wait(increment(keys[0]))
  await wait(Promise.all(keys.slice(1).map((key) => increment(key))))
  const values = (): Promise<unknown[]> => wait(Promise.all(keys.map((key) => other.cache.get(key))))
  const leader = (): string => nodes.leaders().find(({ group }) => group === 1).leader
  const move = async (key: string): Promise<void> => {
    const change = { shards: { do: 'move', to: 2, slots: [slotOf(Buffer.from(key))] } } as const
    nodes.metaLeader().operate({ do: 'change', change }, () => {})
    await until(() => nodes.slotMoves().length > 0)
    await until(() => nodes.slotMoves().length === 0)
  }
  /** Holds back the frames of these links, until the returned function is called. */
  const cut = (isCut: (from: string, to: string) => boolean): (() => void) => {
    world.hub.partition(isCut)
    return () => world.hub.partition(() => false)
  }
  return {
    world,
    nodes,
    raw,
    cache,
    keys,
    batches,
    until,
    wait,
    increment,
    incrementAll,
    values,
    leader,
    move,
    cut,
  }
}

type Started = Awaited<ReturnType<typeof start>>

it.each<[string, (started: Started) => unknown]>([
  ['the leader stays', () => {}],
  ['the leader loses power', ({ nodes, leader }) => nodes.crashNode(leader(), { powerLoss: true })],
  ['its first slot moves', ({ move, keys }) => move(keys[0])],
  ['another of its slots moves', ({ move, keys }) => move(keys[1])],
])('a bundle whose answer is lost runs exactly once if %s', async (_, meanwhile) => {
  const started = await start()
  const { world, batches, wait, incrementAll, values, cut } = started
  const heal = cut((_from, to) => to === 'c1')
  const answered = vi.fn<(all: unknown[]) => unknown[]>((all) => all)
  const replies = incrementAll().then(answered)
  await world.pass(100)
  expect(await values()).toEqual([2, 2, 2])
  await meanwhile(started)
  expect(answered).not.toHaveBeenCalled()
  // Breaking the connections discards the answer.
  world.hub.cut((from, to) => from === 'c1' || to === 'c1')
  heal()
  expect(await wait(replies)).toEqual([2, 2, 2])
  expect(await values()).toEqual([2, 2, 2])
  expect(batches['bundles of several slots']).toBe(2)
})

it.each([0, 1])(
  'a bundle that arrives after its slot number %i has moved runs each program once',
  async (at) => {
    const { world, keys, wait, incrementAll, values, move, cut } = await start()
    const heal = cut((from, to) => from === 'c1' || to === 'c1')
    const replies = incrementAll()
    await world.pass(1)
    await move(keys[at])
    expect(await values()).toEqual([1, 1, 1])
    heal()
    expect(await wait(replies)).toEqual([2, 2, 2])
    expect(await values()).toEqual([2, 2, 2])
  },
)

it('a bundle that outlasts an outage no longer runs the program of a connection that has ended', async () => {
  const { world, nodes, keys, wait, increment, values, leader, cut } = await start()
  const lost = leader()
  cut((from, to) => from === 'c1' && to === lost)
  let isOpen = true
  const replies = Promise.all(keys.map((key, at) => increment(key, { awaitsReply: () => isOpen || at > 0 })))
  await world.pass(10)
  isOpen = false
  for (const name of NODES) nodes.crashNode(name, { powerLoss: false })
  await world.pass(6_000)
  for (const name of NODES.filter((one) => one !== lost)) nodes.startNode(name)
  expect(await wait(replies)).toEqual(['TIMEOUT not-done', 2, 2])
  expect(await values()).toEqual([1, 2, 2])
})

it('a shared read gives no value for a key of another shard, and a single read follows the moved slot', async () => {
  const { raw, keys, wait, move } = await start()
  await move(keys[0])
  const read = async (names: string[]) =>
    (await wait(raw.readRaw(names.map((name) => Buffer.from(name))))).map((value) => value?.integer ?? value)
  expect(await read(keys)).toEqual(['refused', 1, 1])
  expect(await read([keys[0]])).toEqual([1])
})

it('a shared read whose values exceed 4 MiB gives no values at once, and the client goes on', async () => {
  const { world, raw, cache, keys, wait } = await start()
  await wait(cache.set(keys[0], new Uint8Array(1_000_000)))
  const read = (length: number) => wait(raw.readRaw(Array.from({ length }, () => Buffer.from(keys[0]))))
  const beganMs = world.time.nowMs
  expect(await read(5)).toEqual(Array(5).fill('refused'))
  expect(world.time.nowMs - beganMs).toBeLessThan(100)
  expect((await read(3)).map((value) => value.bytes.length >= 1_000_000)).toEqual([true, true, true])
})
