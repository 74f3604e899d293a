// Log entries and read rounds overlap between distant nodes, unless the leader's thread is busy (docs/internals/node.md, "Pacing").
import { decodePeerFrame } from '@quorate/protocol'
import { IN_FLIGHT_MAX } from '@quorate/runtime'
import { expect, it, vi } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import { valueIn, written } from '../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const ROUND_TRIP_MS = 20

/** The client is next to the leader. `isLost` tells which frames between nodes never arrive. */
async function start(busy: number) {
  const cluster = new TestCluster({ busy: () => busy })
  cluster.start()
  const leader = await cluster.served()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const world = { cluster, leader, rounds: new Set<number>(), isLost: (_to: string): boolean => false }
  cluster.hub.setFault((from, to, bytes) => {
    if (![from, to].every((one) => cluster.options.names.includes(one))) return [0]
    const frame = decodePeerFrame(bytes)
    if (frame.type === 'readRound') world.rounds.add(frame.round)
    return [world.isLost(to) ? 10_000 : ROUND_TRIP_MS / 2]
  })
  const calls = {
    write: async () => expect(written(await client.set('k', 'v'))).toBe(true),
    read: async () => expect(valueIn(await client.get('k'))).toBe('v'),
  }
  /** Starts a call every millisecond, and returns how long each took. */
  const stream = async (kind: keyof typeof calls, count: number): Promise<number[]> => {
    const took: Promise<number>[] = []
    for (let call = 0; call < count; call += 1) {
      const since = cluster.time.nowMs
      took.push(calls[kind]().then(() => cluster.time.nowMs - since))
      await cluster.run(1)
    }
    return cluster.wait(Promise.all(took))
  }
  await stream('write', 1)
  // Heartbeats measure the new distances.
  await stream('read', 120)
  world.rounds.clear()
  return Object.assign(world, { client, stream, lastIndex: (): number => leader.shard(1).lastIndex })
}

it.each(['write', 'read'] as const)('at an idle leader, no %s waits for the one before it', async (kind) => {
  const { stream } = await start(0)
  const [alone] = await stream(kind, 1)
  expect(alone).toBeLessThan(1.25 * ROUND_TRIP_MS)
  expect(Math.max(...(await stream(kind, 100)))).toBeLessThan(1.25 * ROUND_TRIP_MS)
})

it('at a busy leader, writes share entries and reads share rounds', async () => {
  const { stream, lastIndex, rounds } = await start(1)
  const before = lastIndex()
  await stream('write', 100)
  // One for each round trip, and the entry that the leader adds for a state hash.
  expect(lastIndex() - before).toBeLessThanOrEqual(100 / ROUND_TRIP_MS + 2)
  await stream('read', 100)
  expect(rounds.size).toBeLessThanOrEqual(100 / ROUND_TRIP_MS + 2)
})

it('writes share entries while the leader reads rows more slowly than the writes arrive', async () => {
  const cluster = new TestCluster()
  // These nodes ask their stores for every key that is not in memory.
  const leader = await cluster.formedBefore()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  cluster.hub.setFault((from, to) => [[from, to].every((one) => cluster.options.names.includes(one)) ? 3 : 0])
  leader.lookUpMs = 3
  const took: Promise<number>[] = []
  for (let key = 0; key < 150; key += 1) {
    const since = cluster.time.nowMs
    took.push(
      client.set(`k${key}`, 'v').then((answer) => (written(answer) ? cluster.time.nowMs - since : NaN)),
    )
    await cluster.run(1)
  }
  // With an entry for each write, the last one would wait for over 300 ms.
  expect(Math.max(...(await cluster.wait(Promise.all(took))))).toBeLessThan(50)
})

it('a leader that reaches no follower has a bounded number of entries in flight', async () => {
  const world = await start(0)
  const before = world.lastIndex()
  world.isLost = () => true
  for (let ms = 0; ms < 2 * IN_FLIGHT_MAX; ms += 1) {
    void world.client.set('k', 'v')
    await world.cluster.run(1)
  }
  expect(world.lastIndex() - before).toBe(IN_FLIGHT_MAX)
})

it('newer read rounds do not postpone asking the other follower when the first is silent', async () => {
  const cluster = new TestCluster()
  cluster.start()
  const leader = await cluster.served()
  const client = await cluster.client(leader.name)
  for (const silent of cluster.followers()) {
    let isSilent = false
    cluster.hub.setFault((from, to) => [
      from === silent.name && to === leader.name ? (isSilent ? 45 : 0.5) : 1,
    ])
    const took: Promise<number>[] = []
    for (let ms = 0; ms < 150; ms += 1) {
      isSilent = ms >= 110
      const since = cluster.time.nowMs
      took.push(client.get('k').then(() => cluster.time.nowMs - since))
      await cluster.run(1)
    }
    expect(Math.max(...(await cluster.wait(Promise.all(took)))), silent.name).toBeLessThan(12)
    await cluster.run(100)
  }
})

it('writes of consecutive turns share an entry only while another shard has one in flight', async () => {
  const cluster = new TestCluster({ shards: 2 })
  await cluster.formed()
  await cluster.until('one node leads both shards', () => cluster.leader(1) === cluster.leader(2), 120_000)
  const leader = await cluster.served()
  const client = await cluster.client(leader.name)
  for (const group of [1, 2]) await cluster.wait(client.open(group))
  cluster.hub.setFault((from, to) => [[from, to].every((one) => cluster.options.names.includes(one)) ? 5 : 0])
  const entriesOfThreeWrites = async (): Promise<number> => {
    const before = leader.shard(1).lastIndex
    const replies = new Promise<unknown[]>((resolve) => {
      const sent: unknown[] = []
      const send = (): void =>
        sent.push(client.open(1)) < 3 ? cluster.time.timers.endOfTurn(send) : resolve(Promise.all(sent))
      send()
    })
    await cluster.run(1)
    expect(leader.shard(1).lastIndex, 'no entry waits for a timer or a commit').toBeGreaterThan(before)
    await cluster.wait(replies)
    return leader.shard(1).lastIndex - before
  }
  void client.open(2)
  await cluster.run(1)
  expect(await entriesOfThreeWrites()).toBe(1)
  expect(await entriesOfThreeWrites()).toBeGreaterThan(1)
})

it('a leadership transfer first proposes the sections that pacing holds back', async () => {
  const { cluster, leader, client, lastIndex } = await start(1)
  const before = lastIndex()
  for (const value of ['in flight', 'queued']) {
    void client.set('k', value)
    await cluster.run(1)
  }
  expect(lastIndex()).toBe(before + 1)
  await cluster.wait(leader.stop())
  const successor = await cluster.client((await cluster.served()).name)
  expect(valueIn(await cluster.wait(successor.get('k')))).toBe('queued')
})
