// The bounds of pub/sub in one node. Several nodes are tested in packages/harness/test/end-to-end/pubsub.test.ts.
import {
  decodePeerFrame,
  encodeLargeValueHead,
  encodePeerFrame,
  LEVEL,
  type PeerFrame,
  type ChannelMessage,
  type BusMessage,
} from '@quorate/protocol'
import type { EntryChange } from '@quorate/state-machine'
import { expect, test } from 'vitest'
import { anonymousAdmin } from '../../src/access/access.ts'
import { Broker, type BrokerDeps } from '../../src/pubsub/broker.ts'
import { BrokerClient } from '../../src/pubsub/broker-client.ts'
import { mayList, mayReceive, maySubscribe } from '../../src/access/channel-rights.ts'
import { keptBytes } from '../support/kept-bytes.ts'
import { BusStream } from '../../src/pubsub/bus-stream.ts'
import { SkippedChannels } from '../../src/pubsub/skipped-channels.ts'
import { derivedEventsOf } from '../../src/shard/notifications.ts'
import { OverloadCounts } from '../../src/base/overloads.ts'

const messageOf = (bytes: number): ChannelMessage => ({
  kind: 'channel',
  channel: Buffer.from('c'),
  payload: Buffer.alloc(bytes),
  key: null,
})

interface World {
  readonly broker: Broker
  readonly client: BrokerClient
  /** Opens another client. */
  readonly open: (heard?: () => void) => BrokerClient
  /** Runs one turn, and returns false if there was no work. */
  readonly turn: () => boolean
  readonly sent: unknown[]
}

/** Returns a node whose clock gains 1 ms at each look. It has at most one peer. */
function world(peer: 'linked' | 'unlinked' | 'none' = 'linked'): World {
  const work = new Set<() => void>()
  const sent: unknown[] = []
  let now = 0
  const deps = {
    self: 'self',
    overloads: new OverloadCounts(),
    now: () => (now += 1),
    clock: { wallMs: () => 1 },
    turn: { at: (_: string, run: () => void) => work.add(run) },
    map: { map: { nodes: peer === 'none' ? [] : [{ dirId: 'peer' }] } },
    pairs: {
      send: (_: string, frame: unknown) => sent.push(frame),
      linkedBoot: () => (peer === 'linked' ? 1 : null),
      reaches: () => peer === 'linked',
      acceptor: { levelOf: () => LEVEL },
    },
    quiet: {
      heartbeats: { lastSequence: () => 1, answeredSequence: () => 1 },
      receiver: { newest: () => ({ answers: 1, answersBoot: 1 }) },
    },
  }
  const broker = new Broker(deps as unknown as BrokerDeps, 0)
  const turn = (): boolean => {
    const due = [...work]
    work.clear()
    for (const run of due) run()
    return due.length > 0
  }
  const open = (heard = (): void => {}): BrokerClient =>
    new BrokerClient(broker, { callerOf: () => anonymousAdmin }, undefined, {
      deliver: () => (heard(), true),
      expelled: () => {},
    })
  return { broker, client: open(), open, turn, sent }
}

const names = (count: number): Buffer[] => Array.from({ length: count }, (_, at) => Buffer.from(`*${at}`))

test('matching a message against many patterns is spread over many turns', async () => {
  const { client, turn } = world('none')
  client.subscribe('pattern', [...names(300), Buffer.from('*')])
  const published = client.publish(messageOf(1))
  let turns = 0
  while (turn()) turns += 1
  expect(turns).toBeGreaterThan(50)
  expect(await published).toBe(1)
})

test('a client that resubscribes while a message is being delivered does not get the message twice', () => {
  const { client, open, turn } = world('none')
  let heard = 0
  const first = open(() => (heard += 1))
  for (const one of [first, ...Array.from({ length: 640 }, () => open())])
    one.subscribe('channel', [Buffer.from('c')])
  void client.publish(messageOf(1))
  turn()
  expect(heard).toBe(1)
  first.unsubscribeAll()
  first.subscribe('channel', [Buffer.from('c')])
  while (turn());
  expect(heard).toBe(1)
})

test.each([
  ['begins another stream', 1],
  ['has restarted', 2],
])('the topics of a peer that %s are removed gradually over many turns', (_, boot) => {
  const { broker, turn } = world()
  const busMessages = names(300).map((name): BusMessage => ({
    type: 'topic',
    kind: 'channel',
    name,
    count: 1,
  }))
  const known = (): number => [...broker.topics.all('channel')].length
  broker.bus.received('peer', 1, { type: 'bus', stream: 1, sequence: 1, busMessages })
  while (turn());
  expect(known()).toBe(300)
  broker.bus.received('peer', boot, { type: 'bus', stream: 2, sequence: 1, busMessages: [] })
  turn()
  expect(known()).toBeGreaterThan(250)
  while (turn());
  expect(known()).toBe(0)
})

test('a message of 3 MiB fits a frame beside smaller messages, and a larger message is refused', async () => {
  const { client, turn, sent } = world()
  void client.publish(messageOf(130_000))
  void client.publish(messageOf(3_145_728))
  while (turn());
  const frames = (sent as PeerFrame[]).map((frame) => decodePeerFrame(encodePeerFrame(frame)))
  const busMessages = frames.flatMap((frame) => (frame.type === 'bus' ? frame.busMessages : []))
  expect(
    busMessages.flatMap((message) => (message.type === 'message' ? message.message.payload.length : [])),
  ).toEqual([130_000, 3_145_728])
  await expect(client.publish(messageOf(3_145_729))).rejects.toThrow(
    'a message must not exceed 3145728 bytes',
  )
})

test('a subscribe call beyond a limit is refused as a whole, and unsubscribing frees the room', () => {
  const { client, turn } = world('none')
  expect(() => client.subscribe('channel', [Buffer.from('a'), Buffer.alloc(2_049)])).toThrow('2048 bytes')
  expect(() => client.subscribe('pattern', names(10_001))).toThrow('10000 subscriptions to patterns')
  expect(() => client.subscribe('channel', Array(50_001).fill(Buffer.from('a')))).toThrow(
    'channels: the limit is 50000',
  )
  expect([client.count('channel'), client.count('pattern')]).toEqual([0, 0])
  client.subscribe('pattern', names(10_000))
  client.unsubscribeAll()
  while (turn());
  expect(client.subscribe('pattern', names(1))).toEqual([1])
})

test.each([
  ['a peer', 'linked'],
  ['the links of a node that has just started', 'unlinked'],
] as const)('publishers are refused while 64 MiB of messages are queued for %s', async (_, peer) => {
  const { client, turn } = world(peer)
  const large = messageOf(1_048_576)
  for (let count = 0; count < 63; count += 1) void client.publish(large)
  while (turn());
  await expect(client.publish(large)).rejects.toMatchObject({
    code: 'OVERLOADED',
    outcome: 'not-done',
    message: expect.stringContaining('(pubsub_limit)') as string,
  })
})

test('a full queue accepts the message of a transaction that has committed', async () => {
  const { client, open, turn } = world()
  const large = messageOf(1_048_576)
  for (let count = 0; count < 63; count += 1) void client.publish(large)
  while (turn());
  let heard = 0
  open(() => (heard += 1)).subscribe('channel', [large.channel])
  await expect(client.publish(large)).rejects.toMatchObject({ code: 'OVERLOADED' })
  void client.publishCommitted(large)
  while (turn());
  expect(heard).toBe(1)
})

test('a bus stream keeps about 1 MiB in flight, resends it unchanged, and is suspended while the peer is silent', () => {
  const stream = new BusStream(1, true)
  const sequences = (): number[] => stream.take().map(({ sequence }) => sequence)
  for (let count = 0; count < 4; count += 1) stream.enqueue({ type: 'message', message: messageOf(600_000) })
  expect([sequences(), sequences()]).toEqual([[1, 2], []])
  stream.confirmed(1)
  expect(sequences()).toEqual([3])
  while (!stream.tick());
  expect([sequences(), stream.isSuspended]).toEqual([[2, 3], false])
  for (let ticks = 0; ticks < 100; ticks += 1) stream.tick()
  expect(stream.isSuspended).toBe(true)
  stream.confirmed(2)
  expect([stream.isSuspended, stream.end().length]).toEqual([false, 2])
})

test.each([
  [true, 'late'],
  [false, 'message'],
])(
  'a suspended stream keeps copies of its messages, and no request (marks late ones: %s)',
  (marksLate, type) => {
    const stream = new BusStream(1, marksLate)
    const message = { ...messageOf(0), payload: Buffer.from('payload') }
    stream.enqueue({ type: 'message', message })
    stream.enqueue({ type: 'request', id: 1, payload: Buffer.from('kill') })
    stream.take()
    stream.setLinked(false)
    stream.enqueue({ type: 'message', message })
    expect(stream.take()).toEqual([])
    stream.setLinked(true)
    const sent = stream.take().flatMap((frame) => (frame.type === 'bus' ? frame.busMessages : []))
    expect(sent.map((one) => one.type)).toEqual([type, type])
    expect(keptBytes(sent.flatMap((one) => ('message' in one ? [one.message.payload] : [])))).toBe(14)
  },
)

test('a node names the channels that it has skipped since a heartbeat, or says that it has forgotten some', () => {
  const skipped = new SkippedChannels(-1)
  for (const [at, channel] of names(40_000).entries()) skipped.add('channel', String(channel), at)
  skipped.add('sharded', '*39999', 40_000)
  const since = (heartbeat: number): unknown =>
    skipped.since(heartbeat)?.map(({ kind, channel }) => `${kind} ${String(Buffer.from(channel))}`)
  expect(since(39_999)).toEqual(['channel *39999', 'sharded *39999'])
  expect(since(35_000)).toHaveLength(5_001)
  expect(since(20_000)).toBeUndefined()
})

test('the messages behind a full window keep only their own bytes alive', () => {
  const stream = new BusStream(1, true)
  stream.enqueue({ type: 'message', message: messageOf(2 ** 20) })
  stream.enqueue({ type: 'message', message: { ...messageOf(0), payload: Buffer.from('payload') } })
  stream.take()
  stream.confirmed(1)
  const payloads = stream
    .take()
    .flatMap((frame) => (frame.type === 'bus' ? frame.busMessages : []))
    .flatMap((one) => (one.type === 'message' ? [one.message.payload] : []))
  expect(keptBytes(payloads)).toBe(7)
})

test('the messages for a peer that has stalled keep only their own bytes alive', () => {
  const stream = new BusStream(1, true)
  const message = { ...messageOf(0), payload: Buffer.from('payload'), key: Buffer.from('key') }
  stream.enqueue({ type: 'message', message })
  while (!stream.tick());
  stream.enqueue({ type: 'message', message })
  const [early, late] = stream
    .take()
    .flatMap((frame) => (frame.type === 'bus' ? frame.busMessages : []))
    .flatMap((one) => (one.type === 'message' ? [one.message] : []))
  expect(early).toBe(message)
  const parts = [late?.channel, late?.payload, late?.key].map((part) => part ?? new Uint8Array(0))
  expect([String(Buffer.concat(parts)), keptBytes(parts)]).toEqual(['cpayloadkey', 11])
})

test.each([
  ['channel', ['app:1', '__keyspace@0__:app:1', '__keyevent@0__:set'], ['app', 'b', '__keyspace@0__:b']],
  ['pattern', ['*', 'a*', 'app:?', '__key*', '__keyspace@0__:*'], ['b*', '__keyspace@0__:b*']],
] as const)(
  'a token for the prefix app: may subscribe only to a %s that can match its keys',
  (kind, allowed, refused) => {
    const caller = { ...anonymousAdmin, prefixes: [Buffer.from('app:')] }
    const all = [...allowed, ...refused]
    expect(all.filter((name) => maySubscribe(caller, kind, Buffer.from(name)))).toEqual(allowed)
  },
)

test('a token receives only the notifications for its own keys', () => {
  const caller = { ...anonymousAdmin, prefixes: [Buffer.from('app:')] }
  const channel = Buffer.from('__keyevent@0__:set')
  const hears = (key: string): boolean =>
    mayReceive(caller, { ...messageOf(1), channel, key: Buffer.from(key) })
  expect(['app:1', 'secret'].filter(hears)).toEqual(['app:1'])
})

test('a token whose prefix also matches notification channels cannot list the channels of other keys', () => {
  const caller = { ...anonymousAdmin, prefixes: [Buffer.from('_')] }
  const all = ['_own', '__keyspace@0__:_own', '__keyspace@0__:secret', '__keyspace@1__:secret']
  expect(all.filter((name) => mayList(caller, Buffer.from(name)))).toEqual(all.slice(0, 2))
  expect(all.filter((name) => mayList(anonymousAdmin, Buffer.from(name)))).toEqual(all)
})

test('the write of a large string is reported as "set", although its head looks like that of a list', () => {
  const head = encodeLargeValueHead({
    id: Buffer.alloc(8),
    length: 9,
    pageBytes: 9,
    pageLength: 9,
    textAt: 0,
  })
  const change = {
    kind: 'set',
    key: Buffer.from('k'),
    value: Uint8Array.of(0, ...head),
    before: 'value',
    after: 'value',
    deadline: 0,
    deadlineBefore: 0,
  }
  expect(derivedEventsOf(change as EntryChange, 100)).toEqual(['set'])
})

test.each<[Partial<EntryChange>, string]>([
  [{ deadlineBefore: 100 }, 'expired new set'],
  [{ deadlineBefore: 200, deadline: 200 }, 'set'],
  [{ kind: 'evicted', after: 'nothing' }, 'evicted'],
  [{ kind: 'expired', after: 'nothing', deadlineBefore: 100 }, 'expired'],
  [{ kind: 'expired', before: 'placeholder', after: 'nothing', deadlineBefore: 100 }, ''],
  [{ before: 'nothing', after: 'placeholder', deadline: 200 }, ''],
  [{ before: 'placeholder' }, 'new set'],
])('at log time 100, the change %j is reported as "%s"', (facts, events) => {
  const plain = {
    kind: 'set',
    key: Buffer.from('k'),
    value: Uint8Array.of(0),
    before: 'value',
    after: 'value',
    deadline: 0,
    deadlineBefore: 0,
  }
  expect(derivedEventsOf({ ...plain, ...facts } as EntryChange, 100).join(' ')).toBe(events)
})

test('a token may list the keyspace channels of its keys in every database', () => {
  const caller = { ...anonymousAdmin, prefixes: [Buffer.from('app:')] }
  const own = [0, 1, 16, 31].map((database) => `__keyspace@${database}__:app:1`)
  const all = [...own, '__keyspace@16__:secret', '__keyspace@32__:app:1']
  expect(all.filter((name) => mayList(caller, Buffer.from(name)))).toEqual(own)
})
