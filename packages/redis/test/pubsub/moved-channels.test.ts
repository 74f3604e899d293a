// Which sharded subscriptions a node ends after a change of the slot map. harness/test has the real library.
import { expect, it } from 'vitest'
import { SlotHistory } from '../../src/cluster/slot-history.ts'
import { MovedChannels } from '../../src/server/moved-channels.ts'
import type { Subscriber } from '../../src/pubsub/subscriber.ts'

const IOREDIS = 'ioredis-cluster(ssubscriber)'

/** The node keeps the slot of b (3300), loses the slot of c (7365), and never had the slot of a (15495). */
function shrunkHistory(): SlotHistory {
  const history = new SlotHistory()
  for (const last of [8_191, 5_460]) {
    const own = { id: '', host: 'n1', port: 7460, isAway: false, ranges: [{ first: 0, last }] }
    history.observe({ own, endpoints: [own], bytesMax: 0 }, 0)
  }
  return history
}

function subscribedTo(channels: readonly string[], shardedAt: number) {
  const names = new Set(channels.map((name) => Buffer.from(name)))
  const pushes: string[] = []
  const subscriber = {
    shardedAt,
    push: (message: unknown[]) => pushes.push(message.join()),
    client: {
      names: () => [...names],
      unsubscribe: (_: string, some: Buffer<ArrayBuffer>[]) =>
        some.map((name) => names.delete(name) && names.size),
    },
  } as unknown as Subscriber
  return { subscriber, names, pushes }
}

it.each([
  { name: IOREDIS, libraryMajor: 6, now: 2_500, ended: ['sunsubscribe,c,2'] },
  { name: IOREDIS, libraryMajor: 6, now: 2_499, ended: [] },
  { name: IOREDIS, libraryMajor: 5, now: 2_500, ended: [] },
  { name: IOREDIS, libraryMajor: 6, now: 2_500, shardedAt: -60_000, ended: [] },
  { name: '', libraryMajor: 6, now: 2_500, ended: [] },
])(
  'a moved subscription ends only if the map has settled and the client subscribes again: %j',
  ({ now, ended, shardedAt = 0, ...client }) => {
    const { subscriber, pushes } = subscribedTo(['a', 'b', 'c'], shardedAt)
    new MovedChannels(shrunkHistory()).check([{ client, subscriber }], now)
    expect(pushes).toEqual(ended)
  },
)

it('a subscription that begins after the map has settled stays, because its client may hold a newer map', () => {
  const movedChannels = new MovedChannels(shrunkHistory())
  const { subscriber, names, pushes } = subscribedTo(['b'], 0)
  const connections = [{ client: { name: IOREDIS, libraryMajor: 6 }, subscriber }]
  movedChannels.check(connections, 2_500)
  names.add(Buffer.from('c'))
  subscriber.shardedAt = 60_000
  movedChannels.check(connections, 60_000)
  expect(pushes).toEqual([])
})

it('a moved subscription ends when its client reloads the map much later', () => {
  const movedChannels = new MovedChannels(shrunkHistory())
  const { subscriber, pushes } = subscribedTo(['b', 'c'], -60_000)
  const connections = [{ client: { name: IOREDIS, libraryMajor: 6 }, subscriber }]
  movedChannels.check(connections, 2_500)
  subscriber.shardedAt = 60_000
  movedChannels.check(connections, 60_000)
  expect(pushes).toEqual(['sunsubscribe,c,1'])
})
