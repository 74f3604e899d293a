// Which sharded subscriptions a node ends after a change of the slot map. harness/test has the real library.
import { expect, it } from 'vitest'
import { SlotHistory } from '../../src/cluster/slot-history.ts'
import type { SlotRange } from '../../src/cluster/topology.ts'
import { Peers } from '../../src/peers/peers.ts'
import { ShardedSubscriptions } from '../../src/peers/sharded-subscriptions.ts'
import type { Subscriber } from '../../src/pubsub/subscriber.ts'
import { MovedChannels } from '../../src/server/moved-channels.ts'
import { PortMesh } from '../support/port-mesh.ts'

const IOREDIS = { address: '10.0.0.1:4000', name: 'ioredis-cluster(ssubscriber)', libraryVersion: '6.0.0' }

function openNode(mesh: PortMesh, number: number) {
  const history = new SlotHistory()
  const connections: { client: typeof IOREDIS; subscriber: Subscriber }[] = []
  const moved = new MovedChannels(
    history,
    connections,
    new ShardedSubscriptions(new Peers(mesh.link(number))),
  )
  const advertise = (...ranges: SlotRange[]): void => {
    const own = { id: '', host: `n${number}`, port: 7460, isAway: false, ranges }
    history.observe({ own, endpoints: [own], bytesMax: 0 }, 0)
  }
  const subscribe = (
    channels: readonly string[],
    { resubscribedAt = 0, ...client }: Partial<typeof IOREDIS & { resubscribedAt: number }> = {},
  ) => {
    const names = new Set(channels)
    const pushes: string[] = []
    const subscriber = {
      resubscribedAt,
      count: () => names.size,
      push: (message: unknown[]) => pushes.push(message.join()),
      client: {
        names: () => [...names].map((name) => Buffer.from(name)),
        unsubscribe: (_: string, some: Buffer[]) =>
          some.map((name) => (names.delete(String(name)), names.size)),
        settled: async () => undefined,
      },
    } as unknown as Subscriber
    connections.push({ client: { ...IOREDIS, ...client }, subscriber })
    return { subscriber, names, pushes }
  }
  return { advertise, subscribe, check: (now: number) => moved.check(now) }
}

/** `old` keeps the slot of b (3300), loses the slot of c (7365) to `next`, and never had the slot of a (15495). */
function afterJoin() {
  const mesh = new PortMesh()
  const [old, next] = [openNode(mesh, 1), openNode(mesh, 2)]
  for (const last of [8_191, 5_460]) old.advertise({ first: 0, last })
  next.advertise({ first: 5_461, last: 16_383 })
  return { mesh, old, next }
}

it.each([
  { now: 2_500, ended: ['sunsubscribe,c,2'] },
  { now: 2_499, ended: [] },
  { now: 2_500, libraryVersion: '5.8.2', ended: [] },
  { now: 2_500, resubscribedAt: -60_000, ended: [] },
  { now: 2_500, name: '', ended: [] },
])(
  'a moved subscription ends only if the map has settled and the client subscribes again: %j',
  async ({ now, ended, ...client }) => {
    const { old, next } = afterJoin()
    const { pushes } = old.subscribe(['a', 'b', 'c'], client)
    next.subscribe(['a', 'c'], { ...client, address: '::ffff:10.0.0.1:4001' })
    await old.check(now)
    expect(pushes).toEqual(ended)
  },
)

it('the clients of one host and name are asked to reload, and keep a subscription until its new node has one for each', async () => {
  const { old, next } = afterJoin()
  const clients = [old.subscribe(['b', 'c']), old.subscribe(['c'], { resubscribedAt: -Infinity })]
  const pushesAt = async (now: number) => {
    await old.check(now)
    return clients.flatMap(({ pushes }) => pushes.splice(0))
  }
  for (const client of [{ address: '10.0.0.2:4000' }, { name: `${IOREDIS.name}:other` }])
    next.subscribe(['c'], client)
  expect(await pushesAt(2_500)).toEqual([])
  next.subscribe(['c'])
  // A client misses a request that arrives during a reload, so the node repeats it.
  for (const now of [3_000, 6_000]) {
    expect(await pushesAt(now)).toEqual(['sunsubscribe,,2', 'sunsubscribe,,1'])
    expect(await pushesAt(now + 100)).toEqual([])
  }
  expect(clients.map(({ names }) => names.has('c'))).toEqual([true, true])
  next.subscribe(['c'])
  expect(await pushesAt(9_000)).toEqual(['sunsubscribe,c,1', 'sunsubscribe,c,0'])
})

it('clients that were asked to reload get time for it, because the count may include a client that has just started', async () => {
  const { old, next } = afterJoin()
  const clients = [old.subscribe(['c']), old.subscribe(['c'])]
  next.subscribe(['c'])
  await old.check(2_500)
  next.subscribe(['c'])
  for (const now of [3_000, 5_499]) await old.check(now)
  expect(clients.map(({ names }) => names.size)).toEqual([1, 1])
  await old.check(5_500)
  expect(clients.map(({ names }) => names.size)).toEqual([0, 0])
})

it('a client that never subscribes again is asked ever more rarely, and delays only the channels that it holds', async () => {
  const { old, next } = afterJoin()
  const [other, deaf] = [old.subscribe(['c', '{c}2']), old.subscribe(['c'])]
  const { names } = next.subscribe(['c'])
  await old.check(2_500)
  names.add('{c}2')
  for (let now = 3_000; now < 3_600_000; now += 1_000) await old.check(now)
  expect([[...other.names], [...deaf.names]]).toEqual([['c'], ['c']])
  expect(deaf.pushes.length).toBeLessThan(100)
})

it('a moved subscription stays while its new node does not answer, and the questions become rare', async () => {
  const { mesh, old, next } = afterJoin()
  const { pushes } = old.subscribe(['c'])
  next.subscribe(['c'])
  mesh.down.add(2)
  for (let now = 0; now < 3_600_000; now += 1_000) await old.check(now)
  expect(pushes).toEqual([])
  expect(mesh.requests).toBeLessThan(100)
  mesh.down.clear()
  await old.check(3_660_000)
  expect(pushes).toEqual(['sunsubscribe,c,0'])
})

it('a subscription stays if its slot returns while the node asks', async () => {
  const { old, next } = afterJoin()
  const { pushes } = old.subscribe(['c'])
  next.subscribe(['c'])
  const checked = old.check(2_500)
  old.advertise({ first: 0, last: 8_191 })
  await checked
  expect(pushes).toEqual([])
})

it('a drained node ends the subscriptions of an idle client, except those that the client has ended itself', async () => {
  const { old } = afterJoin()
  const { names, pushes } = old.subscribe(['b', 'c'], { resubscribedAt: -Infinity })
  old.advertise()
  const checked = old.check(2_500)
  names.delete('b')
  await checked
  expect(pushes).toEqual(['sunsubscribe,c,0'])
})

it('a subscription that begins after the map has settled stays, because its client may hold a newer map', async () => {
  const { old, next } = afterJoin()
  const { subscriber, names, pushes } = old.subscribe(['b'])
  next.subscribe(['c'])
  await old.check(2_500)
  names.add('c')
  subscriber.resubscribedAt = 60_000
  await old.check(60_000)
  expect(pushes).toEqual([])
})

it('thousands of moved subscriptions end when their client reloads the map much later', async () => {
  const { mesh, old, next } = afterJoin()
  const channels = Array.from({ length: 4_001 }, (_, at) => `{c}é${at}`)
  const { subscriber, names } = old.subscribe(['b', ...channels], { resubscribedAt: -60_000 })
  await old.check(2_500)
  subscriber.resubscribedAt = 60_000
  next.subscribe(channels)
  await old.check(60_000)
  expect([[...names], mesh.requests]).toEqual([['b'], 3])
})

it('a client that has unsubscribed does not keep the subscription of another client on its host', async () => {
  const { mesh, old, next } = afterJoin()
  const [staying, leaving] = [old.subscribe(['b', 'c']), old.subscribe(['b', 'c'])]
  await old.check(2_500)
  leaving.names.delete('c')
  next.subscribe(['c'])
  await old.check(3_000)
  expect([staying.pushes, leaving.pushes]).toEqual([['sunsubscribe,c,1'], []])
  await old.check(60_000)
  expect(mesh.requests).toBe(2)
})

it('one answer ends at most 2,000 subscriptions, although many clients share their channels', async () => {
  const { mesh, old, next } = afterJoin()
  const channels = Array.from({ length: 300 }, (_, at) => `{c}${at}`)
  const clients = Array.from({ length: 20 }, () => (next.subscribe(channels), old.subscribe(channels)))
  await old.check(2_500)
  expect([clients.flatMap(({ names }) => [...names]), mesh.requests]).toEqual([[], 3])
})
