// A node receives large bodies and sends large replies in fragments, within its budgets, and frees the budgets whatever the client does.
import {
  clientFrameTypes,
  type ClientReply,
  decodeServerFrame,
  encodeClientFrame,
  FEATURE_OVERLOAD_REASONS,
  FragmentReceiver,
  type ProgramSection,
  type ServerFrame,
  serverFrameTypes,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { OverloadCounts } from '../../../src/base/overloads.ts'
import { Turn } from '../../../src/base/turn.ts'
import { anonymousAdmin } from '../../../src/access/access.ts'
import { TokenUses } from '../../../src/access/token-uses.ts'
import { ClientAcceptor } from '../../../src/server/native/client-acceptor.ts'
import type { ServedShard, Service } from '../../../src/server/service.ts'
import { bareFairQueuing } from '../../support/bare-fair-queuing.ts'
import { emptyMap as map } from '../../support/empty-map.ts'
import { fragmentsOf } from '../../support/fragments.ts'
import { largeTransferMemory } from '../../support/large-transfer-memory.ts'
import { bareNearClients } from '../../support/near-clients.ts'
import { noWatches } from '../../support/no-watches.ts'

/** The largest body. The node has room for two, and a connection for three times as many bytes of replies. */
const BODY_BYTES = 1_000
const attempt = { session: { group: 1, version: 1 }, sequence: 1, ackedUpTo: 0, notAfter: 1, settles: false }
const patterned = (bytes: number): Uint8Array => Uint8Array.from({ length: bytes }, (_, at) => at % 251)

function framesOf(requestId: number, bytes: number, change: Partial<ProgramSection> = {}): Uint8Array[] {
  const section = {
    group: 1,
    key: Uint8Array.of(1),
    body: patterned(0),
    isLarge: true,
    attempt: null,
    ...change,
  }
  const head = encodeClientFrame({
    type: 'requests',
    mapEpoch: 1,
    requests: [{ type: 'program', requestId, section }],
  })
  return fragmentsOf(clientFrameTypes.fragment, head, patterned(bytes), 100)
}

/** A node that leads group 1 and follows group 2. Its programs run until the test answers them. */
function startNode() {
  const time = new VirtualTime()
  const memory = largeTransferMemory(BODY_BYTES, 100)
  const running: { readonly body: Uint8Array; answer(replyBytes: number): void }[] = []
  const runLargeProgram: ServedShard['runLargeProgram'] = ({ body }, _attempt, requester) => {
    const answer = (bytes: number): void => {
      const result = { type: 'program', status: 'replied', reply: patterned(bytes) } as const
      requester.answers([{ type: 'applied', position: { epoch: 1, version: 1, t: 1 }, result }])
    }
    running.push({ body, answer })
  }
  const service = {
    identity: () => ({ name: 'n1', boot: 1, clusterId: map.clusterId }),
    map: () => map,
    shard: (group: number) => ({
      isLeader: group === 1,
      leaderTime: group === 1 ? 1 : null,
      runLargeProgram,
    }),
    leaderHint: () => null,
    now: () => time.nowMs,
  }
  const acceptor = new ClientAcceptor({
    service: service as unknown as Service,
    largeTransfers: memory,
    nearClients: bareNearClients(),
    watches: noWatches,
    fairQueuing: bareFairQueuing(),
    timers: time.timers,
    turn: new Turn(time.timers, (error) => {
      throw error
    }),
    admin: null,
    hot: { counts: null },
    overloads: new OverloadCounts(),
    access: { callerOf: () => anonymousAdmin },
    audit: { logRefusal: () => undefined, operation: () => undefined },
    tokenUses: new TokenUses(() => time.nowMs),
  })
  const connect = (saysHello = true) => {
    const receiver = new FragmentReceiver(10 * BODY_BYTES, decodeServerFrame)
    const heard: string[] = []
    const payloads: Uint8Array[] = []
    const wire = {
      remote: 'a client',
      bufferedBytes: 0,
      keepalives: 0,
      close: () => void heard.push('closed'),
      send: (bytes: Uint8Array) => {
        if (bytes[0] === serverFrameTypes.fragment) {
          const outcome = receiver.receive(bytes)
          if (typeof outcome === 'string') return
          payloads.push(outcome.payload)
          return hear(outcome.head)
        }
        hear(decodeServerFrame(bytes))
      },
    }
    const hear = (frame: ServerFrame): void => {
      if (frame.type === 'unwelcome') heard.push(frame.code)
      if (frame.type !== 'replies') return
      if (frame.replies.length === 0) wire.keepalives += 1
      for (const reply of frame.replies) if ('requestId' in reply) heard.push(describe(reply))
    }
    const handlers = acceptor.accept(wire)
    const send = (frames: readonly Uint8Array[]): void => {
      for (const frame of frames) handlers.frame(frame)
    }
    const hello = {
      type: 'hello',
      protocolMin: 1,
      protocolMax: 1,
      clusterId: null,
      features: FEATURE_OVERLOAD_REASONS,
    } as const
    if (saysHello) send([encodeClientFrame(hello)])
    return { wire, heard, payloads, send, disconnect: () => handlers.closed('gone') }
  }
  return { time, memory, running, connect }
}

function describe(reply: ClientReply): string {
  if (reply.type !== 'answers')
    return `${reply.type} ${('reason' in reply ? reply.reason : null) ?? reply.code}`
  const [answer] = reply.answers
  if (answer?.type !== 'applied' || answer.result.type !== 'program') return 'another answer'
  return answer.result.status
}

it('a body and a reply in fragments arrive whole', async () => {
  const { time, running, connect } = startNode()
  const client = connect()
  client.send(framesOf(1, BODY_BYTES))
  running[0]?.answer(2_950)
  await time.run(10)
  expect([running[0]?.body, client.payloads, client.heard]).toEqual([
    patterned(BODY_BYTES),
    [patterned(2_950)],
    ['replied'],
  ])
})

it('a third body is refused at its first fragment until one of two bodies is answered', async () => {
  const { time, running, connect } = startNode()
  const [first, second] = [connect(), connect()]
  first.send([...framesOf(1, BODY_BYTES), ...framesOf(2, BODY_BYTES)])
  const refused = framesOf(1, BODY_BYTES)
  second.send(refused.slice(0, 1))
  await time.run(10)
  expect(second.heard).toEqual(['refused node_requests'])
  first.disconnect()
  running[0]?.answer(2_000)
  second.send([...refused.slice(1), ...framesOf(2, BODY_BYTES)])
  expect(running).toHaveLength(3)
})

it("a body beyond the node's memory is answered as too large by the leader, and redirected by a follower", async () => {
  const { time, running, connect } = startNode()
  const client = connect()
  client.send([...framesOf(1, BODY_BYTES + 1), ...framesOf(2, BODY_BYTES + 1, { group: 2 })])
  await time.run(10)
  expect(client.heard).toEqual(['refused NOT_LEADER', 'tooLarge'])
  expect(Buffer.concat(client.payloads).toString()).toMatch(/more memory.*\(limit: argument_bytes\)$/)
  expect(running).toEqual([])
})

it('an unfinished body gets keepalives, and frees its memory after a disconnect or a minute', async () => {
  const { time, memory, running, connect } = startNode()
  const [gone, slow] = [connect(), connect()]
  const frames = framesOf(1, BODY_BYTES)
  for (const client of [gone, slow]) client.send(frames.slice(0, 3))
  gone.disconnect()
  await time.run(1_000)
  expect([memory.bodies.requests, slow.wire.keepalives > 0]).toEqual([1, true])
  await time.run(60_000)
  slow.send(frames.slice(3))
  expect([memory.bodies.requests, slow.heard, running]).toEqual([0, ['refused slow_client'], []])
})

it('a client that does not read holds one reply for a minute, and its writing program is never refused', async () => {
  const { time, running, connect } = startNode()
  const client = connect()
  client.wire.bufferedBytes = 1_000_000
  client.send([...framesOf(1, 200), ...framesOf(2, 200), ...framesOf(3, 200, { attempt })])
  for (const program of running) program.answer(2_000)
  await time.run(59_000)
  expect(client.heard).toEqual(['refused slow_client', 'open OVERLOADED'])
  await time.run(2_000)
  expect([client.heard.at(-1), client.payloads]).toEqual(['closed', []])
})

it.each([
  ['before the hello', false, framesOf(1, 300), ['BAD_FRAME', 'closed']],
  ['of an ordinary program', true, framesOf(1, 300, { isLarge: false }), ['BAD_FRAME', 'closed']],
  ['with a gap', true, framesOf(1, 300).toSpliced(1, 1), ['closed']],
])('fragments %s close the connection', (_, saysHello, frames, expected) => {
  const { memory, running, connect } = startNode()
  const client = connect(saysHello)
  client.send(frames)
  expect([client.heard, running, memory.bodies.idle]).toEqual([expected, [], true])
})
