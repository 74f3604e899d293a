// The bounds of pub/sub in one node. Several nodes are tested in packages/harness/test/pubsub.test.ts.
import { type ChannelMessage, parseKeyspaceEvents } from '@quorate/protocol'
import type { EntryChange } from '@quorate/state-machine'
import { expect, test } from 'vitest'
import { anyAdmin } from '../src/access/access.ts'
import { Broker, type BrokerParts } from '../src/pubsub/broker.ts'
import { BrokerClient } from '../src/pubsub/broker-client.ts'
import { maySubscribe } from '../src/pubsub/channel-rights.ts'
import { PostStream } from '../src/pubsub/post-stream.ts'
import { notificationsOf } from '../src/shard/notifications.ts'

const messageOf = (bytes: number): ChannelMessage => ({
  kind: 'channel',
  channel: Buffer.from('c'),
  payload: Buffer.alloc(bytes),
  key: null,
})

/** Returns a node with one peer of this level, whose clock gains 1 ms at each look. `turn` runs one turn. */
function world(level = 6): { client: BrokerClient; turn: () => boolean; sent: unknown[] } {
  const work = new Set<() => void>()
  const sent: unknown[] = []
  let now = 0
  const parts = {
    self: 'self',
    now: () => (now += 1),
    clock: { wallMs: () => 1 },
    turn: { at: (_: string, run: () => void) => work.add(run) },
    map: { map: { nodes: [{ dirId: 'peer' }] } },
    pairs: {
      send: (_: string, frame: unknown) => sent.push(frame),
      levelOf: () => level,
      linkedBoot: (_: string, needed: number) => (level >= needed ? 1 : null),
    },
  }
  const listener = { deliver: () => true, expelled: () => {} }
  const broker = new Broker(parts as unknown as BrokerParts, 0)
  const turn = (): boolean => {
    const due = [...work]
    work.clear()
    for (const run of due) run()
    return due.length > 0
  }
  return { client: new BrokerClient(broker, { callerOf: () => anyAdmin }, undefined, listener), turn, sent }
}

const names = (count: number): Buffer[] => Array.from({ length: count }, (_, at) => Buffer.from(`*${at}`))

test('a message that meets many patterns is matched over many turns', async () => {
  const { client, turn } = world(5)
  client.subscribe('pattern', [...names(300), Buffer.from('*')])
  const published = client.publish(messageOf(1))
  let turns = 0
  while (turn()) turns += 1
  expect(turns).toBeGreaterThan(50)
  expect(await published).toBe(1)
})

test('a node of the release before gets no frame, and keeps notifications from being switched on', async () => {
  const { client, turn, sent } = world(5)
  client.subscribe('channel', names(1))
  const refused = client.setEvents(parseKeyspaceEvents('KEA') ?? 0)
  while (turn());
  await expect(refused).rejects.toMatchObject({ code: 'MIXED_VERSIONS', outcome: 'not-done' })
  expect(sent).toEqual([])
})

test('a subscription beyond a bound is refused whole, and its room comes back', () => {
  const { client, turn } = world(5)
  expect(() => client.subscribe('channel', [Buffer.from('a'), Buffer.alloc(2_049)])).toThrow('2048 bytes')
  expect(() => client.subscribe('pattern', names(10_001))).toThrow('10000 subscriptions to patterns')
  expect(() => client.subscribe('channel', Array(50_001).fill(Buffer.from('a')))).toThrow('50000 channels')
  expect([client.count('channel'), client.count('pattern')]).toEqual([0, 0])
  client.subscribe('pattern', names(10_000))
  client.unsubscribeAll()
  while (turn());
  expect(client.subscribe('pattern', names(1))).toEqual([1])
})

test('publishers are refused while 64 MiB wait for a peer', async () => {
  const { client, turn } = world()
  const large = messageOf(1_048_576)
  for (let count = 0; count < 63; count += 1) void client.publish(large)
  while (turn());
  await expect(client.publish(large)).rejects.toMatchObject({ code: 'OVERLOADED', outcome: 'not-done' })
})

test('a stream keeps 1 MiB in flight, repeats it unchanged, and gives a silent peer up', () => {
  const stream = new PostStream(1)
  const sequences = (): number[] => stream.take().map(({ sequence }) => sequence)
  for (let count = 0; count < 4; count += 1) stream.put({ type: 'message', message: messageOf(600_000) })
  expect([sequences(), sequences()]).toEqual([[1, 2], []])
  stream.confirmed(1)
  expect(sequences()).toEqual([3])
  while (!stream.tick());
  expect([sequences(), stream.isSilent]).toEqual([[2, 3], false])
  for (let ticks = 0; ticks < 100; ticks += 1) stream.tick()
  expect([stream.isSilent, stream.end()]).toEqual([true, 3])
})

test.each([
  ['channel', ['app:1', '__keyspace@0__:app:1', '__keyevent@0__:set'], ['app', 'b', '__keyspace@0__:b']],
  ['pattern', ['*', 'a*', 'app:?', '__key*', '__keyspace@0__:*'], ['b*', '__keyspace@0__:b*']],
] as const)(
  'a token for app: may subscribe to a %s that can bring it something',
  (kind, allowed, refused) => {
    const caller = { ...anyAdmin, prefixes: [Buffer.from('app:')] }
    const all = [...allowed, ...refused]
    expect(all.filter((name) => maySubscribe(caller, kind, Buffer.from(name)))).toEqual(allowed)
  },
)

test.each<[Partial<EntryChange>, string]>([
  [{ deadlineBefore: 100 }, 'expired new set'],
  [{ deadlineBefore: 200, deadline: 200 }, 'set'],
  [{ kind: 'evicted', after: 'nothing' }, 'evicted'],
  [{ kind: 'expired', after: 'nothing', deadlineBefore: 100 }, 'expired'],
  [{ kind: 'expired', before: 'placeholder', after: 'nothing', deadlineBefore: 100 }, ''],
  [{ before: 'nothing', after: 'placeholder', deadline: 200 }, ''],
  [{ before: 'placeholder' }, 'new set'],
])('at log time 100, the change %j is told as "%s"', (facts, events) => {
  const plain = {
    kind: 'set',
    key: Buffer.from('k'),
    before: 'value',
    after: 'value',
    deadline: 0,
    deadlineBefore: 0,
  }
  const messages = notificationsOf(
    { ...plain, ...facts } as EntryChange,
    100,
    parseKeyspaceEvents('KAn') ?? 0,
  )
  expect(messages.map(({ payload }) => String(payload)).join(' ')).toBe(events)
})
