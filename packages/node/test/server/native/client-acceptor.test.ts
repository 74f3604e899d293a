// A node lets clients that wait for an answer know that it is alive, and refuses connections beyond its limit.
import {
  decodeServerFrame,
  encodeClientFrame,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { anonymousAdmin } from '../../../src/access/access.ts'
import { TokenUses } from '../../../src/access/token-uses.ts'
import { ClientAcceptor } from '../../../src/server/native/client-acceptor.ts'
import type { ServedShard } from '../../../src/server/service.ts'
import { Turn } from '../../../src/base/turn.ts'
import { bareFairQueuing } from '../../support/bare-fair-queuing.ts'
import { emptyMap as map } from '../../support/empty-map.ts'
import { largeTransferMemory } from '../../support/large-transfer-memory.ts'
import { bareNearClients } from '../../support/near-clients.ts'
import { noWatches, unwatched } from '../../support/no-watches.ts'
import { OverloadCounts } from '../../../src/base/overloads.ts'

/** A client takes a node for dead that says nothing for so long, ms. */
const SILENCE_MS = 500

function acceptorOf(time: VirtualTime, shard: ServedShard | null, overloads = new OverloadCounts()) {
  return new ClientAcceptor({
    nearClients: bareNearClients(),
    largeTransfers: largeTransferMemory(),
    watches: noWatches,
    fairQueuing: bareFairQueuing(),
    timers: time.timers,
    turn: new Turn(time.timers, (error) => {
      throw error
    }),
    service: {
      identity: () => ({ name: 'n1', boot: 1, clusterId: map.clusterId }),
      map: () => map,
      shard: () => shard,
      isMapped: () => true,
      leaderHint: () => null,
      newOwnerOf: () => null,
      slotsMovedWith: (slot) => [slot],
      statusJson: () => '{}',
      historyJson: () => '{}',
      operate: async () => '{}',
      copyShard: () => expect.fail('nobody makes a backup'),
      raiseVersions: () => expect.fail('nobody restores one'),
      now: () => time.nowMs,
    },
    admin: null,
    hot: { counts: null },
    overloads,
    access: {
      callerOf: ({ token }) => (token === 'wrong' ? { code: 'NOT_ALLOWED', message: '' } : anonymousAdmin),
    },
    audit: { logRefusal: () => undefined, operation: () => undefined },
    tokenUses: new TokenUses(() => time.nowMs),
  })
}

it('a client that waits for a slow answer gets keep-alives, and their timer stops when no request is left', async () => {
  const time = new VirtualTime()
  let answer = (): void => expect.fail('nothing was asked')
  const shard: ServedShard = {
    isLeader: true,
    leaderTime: 1_000,
    clock: 1_000,
    write: () => expect.fail('nobody writes'),
    read: ({ answers }) => void (answer = () => answers([])),
    locks: { table: null },
    watch: unwatched,
    relaxedRead: () => expect.fail('nobody asks for less than a linearizable read'),
  }
  const acceptor = acceptorOf(time, shard)
  const heard: { readonly atMs: number; readonly replies: number }[] = []
  const client = acceptor.accept({
    remote: 'a client',
    bufferedBytes: 0,
    send: (bytes) => {
      const frame = decodeServerFrame(bytes)
      if (frame.type === 'replies') heard.push({ atMs: time.nowMs, replies: frame.replies.length })
    },
    close: () => expect.fail('the connection stays'),
  })
  const version = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
  client.frame(encodeClientFrame({ type: 'hello', ...version, clusterId: null, features: 0 }))
  const atRest = time.armed()
  const section = { group: 1, keys: [new Uint8Array([1])] }
  const requestedAt = time.nowMs
  client.frame(
    encodeClientFrame({ type: 'requests', mapEpoch: 1, requests: [{ type: 'read', requestId: 1, section }] }),
  )
  await time.run(3_000)
  const moments = [requestedAt, ...heard.map(({ atMs }) => atMs), time.nowMs]
  for (const [at, moment] of moments.slice(1).entries())
    expect(moment - (moments[at] ?? 0)).toBeLessThan(SILENCE_MS)
  expect(heard.every(({ replies }) => replies === 0)).toBe(true)
  answer()
  await time.run(1_000)
  expect(heard.filter(({ replies }) => replies > 0)).toHaveLength(1)
  expect(time.armed()).toBe(atRest)
})

it.each([
  [2, 3],
  [1, 0],
])(
  'a client of version %i whose frame arrives for 650 ms gets %i keep-alives, and none before its hello',
  async (version, keepalives) => {
    const time = new VirtualTime()
    const heard: string[] = []
    const send = (bytes: Uint8Array): void => void heard.push(decodeServerFrame(bytes).type)
    const client = acceptorOf(time, null).accept({
      remote: 'a client',
      bufferedBytes: 0,
      send,
      close: () => {},
    })
    await time.run(300)
    client.receiving?.()
    client.frame(
      encodeClientFrame({
        type: 'hello',
        protocolMin: 1,
        protocolMax: version,
        clusterId: null,
        features: 0,
      }),
    )
    for (let step = 0; step < 13; step += 1) {
      await time.run(50)
      client.receiving?.()
    }
    expect(heard).toEqual(['welcome', ...Array.from({ length: keepalives }, () => 'replies')])
  },
)

it('the connection after the 10,000th is refused with its reason, and counted', async () => {
  const overloads = new OverloadCounts()
  const acceptor = acceptorOf(new VirtualTime(), null, overloads)
  const heard: unknown[] = []
  const send = (bytes: Uint8Array): void => void heard.push(decodeServerFrame(bytes))
  const version = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
  const hello = encodeClientFrame({ type: 'hello', ...version, clusterId: null, features: 0 })
  for (let count = 0; count < 10_000; count += 1)
    acceptor.accept({ remote: 'a client', bufferedBytes: 0, send: () => {}, close: () => {} }).frame(hello)
  expect(overloads.byReason.connection_limit).toBe(0)
  acceptor.accept({ remote: 'one more', bufferedBytes: 0, send, close: () => {} })
  const message = 'this node has reached its limit of 10000 clients (connection_limit)'
  expect(heard).toEqual([{ type: 'unwelcome', code: 'OVERLOADED', message }])
  expect(overloads.byReason.connection_limit).toBe(1)

  const hosts = [{ host: '10.0.0.7', connections: 9_990 }]
  const usage = () => ({
    connections: 9_990,
    connectionsMax: 14_000,
    isLimitedByFiles: true,
    dropped: 0,
    hosts,
  })
  const listen = async (address: string) => ({ address, usage, close: async () => {} })
  const listener = await acceptor.listen({ listen, dial: () => expect.unreachable() }, 'n1:7400')
  expect(listener.usage?.()).toEqual({
    connections: 10_000,
    connectionsMax: 10_000,
    isLimitedByFiles: false,
    dropped: 1,
    hosts,
  })
  for (const token of ['wrong', 'right'])
    acceptor.accept({ remote: 'one more', token, bufferedBytes: 0, send, close: () => {} })
  expect(heard.slice(1)).toMatchObject([
    { message },
    { message: expect.stringContaining('9990 from 10.0.0.7') },
  ])
})
