// Pub/sub and keyspace notifications between real nodes, in a simulated world (docs/internals/pubsub.md).
import { type PubSubClient, parseKeyspaceEvents, type TopicKind } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { healthyProfile } from '../../src/simulator/cluster/network-conditions.ts'
import { NearWorld } from '../support/near-world.ts'

interface Peer {
  readonly client: PubSubClient
  /** The payloads so far. */
  readonly received: string[]
  readonly isClosed: () => boolean
}

function open(near: NearWorld, node: string, onMessage: () => void = () => {}): Peer {
  const received: string[] = []
  let isClosed = false
  const client = near.cluster.machine(node).openMessages({
    deliver: ({ payload }) => {
      received.push(Buffer.from(payload).toString())
      onMessage()
      return true
    },
    expelled: () => (isClosed = true),
  })
  if (client === null) throw new Error(`${node} does not run`)
  return { client, received, isClosed: () => isClosed }
}

async function subscribe(
  near: NearWorld,
  peer: Peer,
  name: string,
  kind: TopicKind = 'channel',
): Promise<Peer> {
  peer.client.subscribe(kind, [Buffer.from(name)])
  await near.wait(peer.client.settled())
  return peer
}

const publish = ({ client }: Peer, channel: string, payload: string): Promise<number> =>
  client.publish({ kind: 'channel', channel: Buffer.from(channel), payload: Buffer.from(payload), key: null })

const countOf = async (near: NearWorld, { client }: Peer, channel: string): Promise<unknown> =>
  (await near.wait(client.subscribers('channel', [Buffer.from(channel)], 'cluster')))[0]

function cutOff({ world }: NearWorld, host: string): void {
  world.hub.partition((from, to) => (from === host) !== (to === host))
}

const notify = (near: NearWorld, node: string): Promise<void> =>
  near.wait(open(near, node).client.setEvents(parseKeyspaceEvents('EA') ?? 0))

const others = (near: NearWorld): string[] =>
  near.cluster.machines.map(({ name }) => name).filter((name) => name !== near.leader().name)

test('a message reaches the subscribers on all nodes before PUBLISH returns, and the reply counts them all', async () => {
  const near = await NearWorld.start()
  const subscribers = [
    await subscribe(near, open(near, 'n1'), 'news'),
    await subscribe(near, open(near, 'n2'), 'news'),
    await subscribe(near, open(near, 'n3'), 'n*', 'pattern'),
  ]
  const publisher = open(near, 'n1')
  const seen = publish(publisher, 'news', 'a').then((count) => [
    count,
    subscribers.flatMap(({ received }) => received),
  ])
  expect(await near.wait(seen)).toEqual([3, ['a', 'a', 'a']])
  expect(await countOf(near, open(near, 'n3'), 'news')).toBe(2)
  subscribers[1]?.client.unsubscribeAll()
  await near.wait(open(near, 'n2').client.settled())
  expect(await near.wait(publish(publisher, 'news', 'b'))).toBe(2)
})

test.each([1])(
  'subscribers get each message once and in order despite lost, duplicated and reordered frames (seed %i)',
  async (seed) => {
    const near = await NearWorld.start({ seed })
    const publisher = open(near, 'n1')
    near.world.conditions.profile = { ...healthyProfile, loss: 0.05, duplication: 0.3, overtakingMs: 10 }
    for (let round = 0; round < 5; round += 1) {
      const { received } = await subscribe(near, open(near, round % 2 === 0 ? 'n2' : 'n3'), `c${round}`)
      const sent = Array.from({ length: 20 }, (_, at) => String(at))
      const counts: Promise<number>[] = []
      for (const payload of sent) {
        counts.push(publish(publisher, `c${round}`, payload))
        await near.pass(1)
      }
      expect(await near.wait(Promise.all(counts))).toEqual(sent.map(() => 1))
      expect(received).toEqual(sent)
    }
  },
)

test('a partitioned node delays a publisher only until its link breaks, and resends its subscriptions afterwards', async () => {
  const near = await NearWorld.start()
  const subscriber = await subscribe(near, open(near, 'n3'), 'old')
  const publisher = open(near, 'n1')
  cutOff(near, 'n3')
  const late = publish(publisher, 'old', 'late')
  expect(await near.time(late)).toBeLessThan(1_500)
  expect([await late, await countOf(near, publisher, 'old')]).toEqual([0, 0])
  subscriber.client.unsubscribeAll()
  await subscribe(near, subscriber, 'new')
  near.world.hub.partition(null)
  await near.pass(1_000)
  expect(await countOf(near, publisher, 'old')).toBe(0)
  expect(await near.wait(publish(publisher, 'new', 'again'))).toBe(1)
  expect(subscriber.received.at(-1)).toBe('again')
})

test('a node that was paused gets its messages late, and its subscribers stay connected', async () => {
  const near = await NearWorld.start()
  const subscriber = await subscribe(near, open(near, 'n3'), 'news')
  const publisher = open(near, 'n1')
  const { process } = near.cluster.machine('n3')
  const sent = Array.from({ length: 100 }, (_, at) => String(at))
  process.pause()
  for (const payload of sent) {
    expect(await near.time(publish(publisher, 'news', payload))).toBeLessThan(1_500)
    await near.pass(100)
  }
  process.resume()
  await near.pass(2_000)
  expect([subscriber.received, subscriber.isClosed()]).toEqual([sent, false])
})

test.each([
  ['its channel', 'news', true],
  ['another channel', 'other', false],
])('a flood of %s decides whether a paused node disconnects its subscriber', async (_, channel, isClosed) => {
  const near = await NearWorld.start()
  const subscriber = await subscribe(near, open(near, 'n3'), 'news')
  const publisher = open(near, 'n1')
  const machine = near.cluster.machine('n3')
  machine.process.pause()
  await near.pass(2_000)
  for (let count = 0; count < 40; count += 1) {
    await near.wait(publish(publisher, channel, 'x'.repeat(2 ** 21)))
    await near.pass(50)
  }
  expect(near.cluster.machine('n1').metrics()?.pubsub.waitingBytes).toBeLessThan(2 ** 24)
  machine.process.resume()
  await near.pass(2_000)
  expect(subscriber.isClosed()).toBe(isClosed)
})

test('a subscription that began during a partition ends if its channel was used across it, and repeats no message', async () => {
  const near = await NearWorld.start()
  const old = await subscribe(near, open(near, 'n2'), 'known')
  const publisher = open(near, 'n1')
  await near.wait(publish(publisher, 'earlier', 'before the partition'))
  await near.pass(1_000)
  cutOff(near, 'n1')
  await near.wait(publish(publisher, 'known', 'late'))
  // An isolated node closes its connections after 5 s, and its subscribers then move.
  await near.pass(5_000)
  const joined = new Map<string, Peer>()
  for (const name of ['known', 'unknown', 'earlier'])
    joined.set(name, await subscribe(near, open(near, 'n2'), name))
  await near.wait(publish(publisher, 'unknown', 'skipped'))
  near.world.hub.partition(null)
  await near.pass(3_000)
  expect([old.received, old.isClosed()]).toEqual([['late'], false])
  expect([...joined].map(([name, { received, isClosed }]) => [name, received, isClosed()])).toEqual([
    ['known', [], true],
    ['unknown', [], true],
    ['earlier', [], false],
  ])
})

test('the death and return of a node disconnect no subscriber of the others', async () => {
  const near = await NearWorld.start()
  const early = await subscribe(near, open(near, 'n2'), 'news')
  await subscribe(near, open(near, 'n1'), 'news')
  await near.wait(publish(open(near, 'n1'), 'later', 'skipped'))
  near.cluster.crashNode('n1', { powerLoss: false })
  const late = await subscribe(near, open(near, 'n2'), 'later')
  await near.wait(publish(open(near, 'n3'), 'news', 'a'))
  near.cluster.startNode('n1')
  await near.world.time.run(60_000, () => near.cluster.machine('n1').status() !== null, 0.1)
  const back = await subscribe(near, open(near, 'n1'), 'news')
  await near.wait(publish(open(near, 'n1'), 'later', 'b'))
  await near.pass(3_000)
  expect([early, late, back].map(({ received, isClosed }) => [received, isClosed()])).toEqual([
    [['a'], false],
    [['b'], false],
    [[], false],
  ])
})

test('a node that restarts out of reach disconnects only the subscribers of channels that were used since its death', async () => {
  const near = await NearWorld.start()
  const publisher = open(near, 'n1')
  await subscribe(near, open(near, 'n2'), 'queued')
  await near.wait(publish(publisher, 'earlier', 'before the death'))
  await near.pass(1_000)
  near.cluster.crashNode('n2', { powerLoss: false })
  cutOff(near, 'n1')
  near.cluster.startNode('n2')
  await near.until(() => near.cluster.machine('n2').status() !== null)
  const joined: Peer[] = []
  for (const name of ['earlier', 'queued', 'skipped'])
    joined.push(await subscribe(near, open(near, 'n2'), name))
  for (const name of ['queued', 'skipped']) await near.wait(publish(publisher, name, 'missed'))
  near.world.hub.partition(null)
  await near.pass(6_000)
  expect(joined.map(({ isClosed }) => isClosed())).toEqual([false, true, true])
})

test('a restarted node delivers its first message, loses its old subscribers, and learns the notification setting', async () => {
  const near = await NearWorld.start()
  const subscriber = await subscribe(near, open(near, 'n1'), 'news')
  await subscribe(near, open(near, 'n2'), 'news')
  await notify(near, 'n2')
  near.cluster.crashNode('n2', { powerLoss: false })
  near.cluster.startNode('n2')
  await near.world.time.run(60_000, () => near.cluster.machine('n2').status() !== null, 0.1)
  const publisher = open(near, 'n2')
  expect(await near.wait(publish(publisher, 'news', 'first'))).toBe(1)
  expect(subscriber.received).toEqual(['first'])
  expect(await countOf(near, subscriber, 'news')).toBe(1)
  expect(await near.wait(publisher.client.events())).toBe(parseKeyspaceEvents('EA'))
})

test('the leader notifies each change once, whichever node got the setting, even across a change of leader', async () => {
  const near = await NearWorld.start()
  const { cache } = await near.program()
  const [one = '', other = ''] = others(near)
  const { received } = await subscribe(near, open(near, one), '__keyevent@0__:*', 'pattern')
  await near.wait(cache.set('unheard', 1))
  await notify(near, other)
  await near.wait(cache.getOrSet('loaded', () => 1))
  await near.wait(cache.set('last', 1))
  await near.until(() => received.length >= 2)
  // The followers have not heard that the last write is committed, so the next leader applies it.
  near.cluster.crashNode(near.leader().name, { powerLoss: false })
  await near.wait(cache.del('unheard'))
  await near.until(() => received.includes('unheard'))
  expect(received).toEqual(['loaded', 'last', 'unheard'])
})

test('a notification waits until a silent near cache has dropped the old value, and later notifications wait too', async () => {
  const near = await NearWorld.start()
  const [reader, writer] = [await near.reader(), await near.program()]
  await near.wait(writer.cache.set('k', 'old'))
  await notify(near, 'n1')
  const fromMemory: boolean[] = []
  const read = (): void => {
    const before = reader.events.length
    reader.cache.get('k').catch(() => undefined)
    fromMemory.push(reader.events.length > before)
  }
  const { received } = await subscribe(near, open(near, 'n2', read), '__keyevent@0__:set')
  await near.remember(reader, 'k')
  cutOff(near, reader.process.name)
  const written = writer.cache.set('k', 'new')
  await near.pass(20)
  await near.wait(writer.cache.set('other', 1))
  read()
  await near.wait(written)
  await near.until(() => received.length === 2)
  expect(received).toEqual(['k', 'other'])
  expect(fromMemory).toEqual([true, false, false])
})
