// Fair queuing of requests between the socket and the shard.
import {
  type ClientReply,
  COST_UNIT_US,
  decodeServerFrame,
  encodeClientFrame,
  limits,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from '@quorate/protocol'
import { TURN_BUDGET_US, VirtualTime } from '@quorate/runtime'
import { expect, it, vi } from 'vitest'
import { anonymousAdmin, type Denial } from '../../src/access/access.ts'
import type { Caller } from '../../src/access/caller.ts'
import { TokenUses } from '../../src/access/token-uses.ts'
import { ClientAcceptor } from '../../src/server/native/client-acceptor.ts'
import type { ServedShard, Service } from '../../src/server/service.ts'
import type { NodeEvent } from '../../src/event.ts'
import type { ReadRequest } from '../../src/base/requests.ts'
import { WAIT_MS_MAX } from '../../src/fairness/request-queue.ts'
import { CAPACITY } from '../../src/fairness/scheduler.ts'
import { Turn } from '../../src/base/turn.ts'
import { bareFairQueuing } from '../support/bare-fair-queuing.ts'
import { TestCluster } from '../support/cluster.ts'
import { emptyMap as map } from '../support/empty-map.ts'
import { largeTransferMemory } from '../support/large-transfer-memory.ts'
import { bareNearClients } from '../support/near-clients.ts'
import { noWatches, unwatched } from '../support/no-watches.ts'
import { OverloadCounts } from '../../src/base/overloads.ts'

const LED_HERE = 1
const LED_ELSEWHERE = 2
/** Two reads of so many long keys fill the port. */
const MANY_KEYS = 500
const KEY_BYTES = 1_000

/** A node whose shard answers nothing by itself. The token `shop` has asked for one key, so that no other client is alone. */
function openNode() {
  const time = new VirtualTime()
  const now = (): number => time.nowMs
  const turn = new Turn(time.timers, (error) => expect.fail(error.message))
  const events: NodeEvent[] = []
  const fairQueuing = bareFairQueuing({ now, turn, event: (event) => events.push(event) })
  const tick = (): void => {
    fairQueuing.tick(now())
    time.timers.after(limits.heartbeatMs, tick)
  }
  tick()
  const reads: ReadRequest[] = []
  const shard: ServedShard = {
    clock: 1,
    write: () => expect.fail('nobody writes'),
    relaxedRead: () => expect.fail('all reads are linearizable'),
    isLeader: true,
    leaderTime: 1,
    locks: { table: null },
    watch: unwatched,
    read: (read) => void reads.push(read),
  }
  const service: Partial<Service> = {
    identity: () => ({ name: 'n1', boot: 1, clusterId: map.clusterId }),
    map: () => map,
    shard: (group) => (group === LED_HERE ? shard : null),
    isMapped: (group) => group === LED_ELSEWHERE,
    leaderHint: (group) => `n${group}:7400`,
    now,
  }
  const callers = new Map<string | undefined, Caller | Denial>()
  const acceptor = new ClientAcceptor({
    service: service as Service,
    fairQueuing,
    turn,
    timers: time.timers,
    nearClients: bareNearClients(),
    largeTransfers: largeTransferMemory(),
    watches: noWatches,
    admin: null,
    hot: { counts: null },
    overloads: new OverloadCounts(),
    access: { callerOf: ({ token }) => callers.get(token) ?? { ...anonymousAdmin, name: token ?? null } },
    audit: { logRefusal: () => undefined, operation: () => undefined },
    tokenUses: new TokenUses(now),
  })
  const join = (token: string) => {
    const replies: ClientReply[] = []
    const send = (bytes: Uint8Array): void => {
      const frame = decodeServerFrame(bytes)
      if (frame.type === 'replies') replies.push(...(frame.replies as ClientReply[]))
    }
    const socket = { remote: `${token}:1`, token, bufferedBytes: 0, send, close: () => {} }
    const wire = acceptor.accept(socket)
    const version = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
    wire.frame(encodeClientFrame({ type: 'hello', ...version, clusterId: null, features: 0 }))
    /** Each byte of a key is the id of the request. */
    const read = (requestId: number, count = MANY_KEYS, group = LED_HERE): void => {
      const section = {
        group,
        keys: Array.from({ length: count }, () => new Uint8Array(KEY_BYTES).fill(requestId)),
      }
      const frame = encodeClientFrame({
        type: 'requests',
        mapEpoch: 1,
        requests: [{ type: 'read', requestId, section }],
      })
      wire.frame(frame)
      // A socket uses its buffer again.
      frame.fill(0)
    }
    return { read, replies, wire, socket }
  }
  const shop = join('shop')
  shop.read(100, 1)
  reads.pop()?.answers([])
  return {
    time,
    fairQueuing,
    events,
    callers,
    acceptor,
    shop,
    greedy: join('batch'),
    reads,
    begun: () => reads.map(({ keys }) => keys[0]?.[0]),
  }
}

it('a frame of many requests for another leader is refused over several turns, with one reply for each request', async () => {
  const { time, greedy, fairQueuing } = openNode()
  const section = { group: LED_ELSEWHERE, keys: [new Uint8Array(1)] }
  const requests = Array.from(
    { length: 10_000 },
    (_, requestId) => ({ type: 'read', requestId, section }) as const,
  )
  greedy.wire.frame(encodeClientFrame({ type: 'requests', mapEpoch: 1, requests }))
  expect(requests.length - fairQueuing.metrics.waiting).toBeLessThan(TURN_BUDGET_US / COST_UNIT_US + CAPACITY)
  await time.run(1)
  expect(greedy.replies).toMatchObject(requests.map(({ requestId }) => ({ requestId, code: 'NOT_LEADER' })))
})

it.each([
  ['the replies to the first half of many reads are sent before the turn ends', 12, 0, 4],
  ['the replies to the second half of many reads are not split again', 48, 0, 4],
  ['a few reads are answered in one frame', 2, 0, 0],
  ['a client with unread replies gets no early replies', 12, 1, 0],
])('%s', async (_, keys, bufferedBytes, early) => {
  const { time, greedy, reads } = openNode()
  greedy.socket.bufferedBytes = bufferedBytes
  const ids = [1, 2, 3, 4, 5, 6, 7, 8]
  for (let round = 0; round < 3; round += 1) {
    for (const id of ids) greedy.read(id, keys)
    for (const read of reads.splice(0)) read.answers([])
    expect(greedy.replies).toHaveLength(early)
    await time.run(1)
    expect(greedy.replies.splice(0).map(({ requestId }) => requestId)).toEqual(ids)
  }
})

it('large requests begin one after another, while small requests and refusals do not wait', async () => {
  const { time, shop, greedy, reads, begun } = openNode()
  for (const id of [1, 2, 3, 4]) greedy.read(id)
  greedy.read(5, MANY_KEYS, LED_ELSEWHERE)
  shop.read(101, 1)
  await time.run(1)
  expect(begun()).toEqual([1, 2, 101])
  expect(greedy.replies).toMatchObject([{ requestId: 5, code: 'NOT_LEADER' }])
  reads[0]?.answers([])
  await time.run(1)
  expect(begun()).toEqual([1, 2, 101, 3])
})

it('requests that a shard never answers stop blocking the queue, and requests that wait too long are refused', async () => {
  const { time, fairQueuing, events, acceptor, shop, greedy, reads, begun } = openNode()
  greedy.wire.frame(encodeClientFrame({ type: 'nodeLink', node: 'n2' }))
  for (let id = 1; id <= 80; id += 1) greedy.read(id)
  for (let ms = 10; ms < WAIT_MS_MAX; ms += 10) {
    shop.read(100, 1)
    reads.pop()?.answers([])
    await time.run(10)
  }
  expect(begun()).toEqual([1, 2, 3, 4, 5, 6])
  expect(greedy.replies).toEqual([])
  await time.run(10)
  const refused = greedy.replies.filter((reply) => reply.type === 'refused' && reply.code === 'OVERLOADED')
  expect([...begun(), ...refused.map(({ requestId }) => requestId)]).toEqual(
    Array.from({ length: 80 }, (_, at) => at + 1),
  )
  // This client has not announced that it reads reasons.
  expect(refused.filter((reply) => 'reason' in reply)).toEqual([])
  const heldMs = expect.closeTo(WAIT_MS_MAX, -1) as number
  expect(acceptor.reports()).toMatchObject([{ heldMs: 0 }, { heldMs, underWay: begun().length }])
  expect(fairQueuing.metrics).toEqual({
    waiting: 0,
    tokens: [{ token: 'batch', heldMs, waited: 78, refused: refused.length }],
  })
  expect(fairQueuing.throttled).toMatchObject([
    { address: 'batch:1', token: 'batch', protocol: 'quorate', link: 'n2' },
  ])
  expect(events).toEqual([{ code: 'client_held_back', by: 'batch', from: 'batch:1', protocol: 'quorate' }])
})

it('a queued request is checked against the rights that its token has when the request begins', async () => {
  const { time, callers, acceptor, greedy, begun } = openNode()
  for (const id of [1, 2, 3]) greedy.read(id)
  callers.set('batch', { ...anonymousAdmin, name: 'batch', rights: new Set(['write']) })
  acceptor.checkAccess()
  await time.run(1_000)
  expect(begun()).toEqual([1, 2])
  expect(greedy.replies).toMatchObject([{ requestId: 3, code: 'NOT_ALLOWED' }])
})

it.each(['is revoked', 'hangs up'])('queued requests never begin for a client that %s', async (how) => {
  const { time, fairQueuing, callers, acceptor, greedy, reads, begun } = openNode()
  for (const id of [1, 2, 3]) greedy.read(id)
  callers.set('batch', { code: 'NOT_ALLOWED', message: 'revoked' })
  if (how === 'is revoked') acceptor.checkAccess()
  else greedy.wire.closed('by the client')
  reads[0]?.answers([])
  await time.run(1_000)
  expect(begun()).toEqual([1, 2])
  expect(fairQueuing.metrics.waiting).toBe(0)
})

it('a frame of many quickly answered requests is processed over several turns', async () => {
  const { time, greedy, reads } = openNode()
  const section = { group: LED_HERE, keys: [Uint8Array.of(1)] }
  const requests = Array.from(
    { length: 5_000 },
    (_, at) => ({ type: 'read', requestId: at + 1, section }) as const,
  )
  vi.spyOn(reads, 'push').mockImplementation((read) => (read.answers([]), 0))
  greedy.wire.frame(encodeClientFrame({ type: 'requests', mapEpoch: 1, requests }))
  expect(reads.push).toHaveBeenCalledTimes(Math.ceil((CAPACITY - 8) / 5))
  await time.run(1)
  expect(greedy.replies.map(({ requestId }) => requestId)).toEqual(requests.map(({ requestId }) => requestId))
})

it.each(['room', 'stop'])(
  'a Redis connection that has used up the port\'s capacity is resumed on "%s"',
  async (cause) => {
    const { time, fairQueuing } = openNode()
    const resume = vi.fn<() => void>()
    const [other, pipeline] = [
      fairQueuing.openRedis('other:1', resume, String),
      fairQueuing.openRedis('pipeline:1', resume, String),
    ]
    expect(other.mayBegin()).toBe(true)
    const periods: number[] = []
    while (pipeline.mayBegin()) periods.push(pipeline.begin(8))
    expect(periods).toHaveLength(CAPACITY / 8)
    expect([other.mayBegin(), fairQueuing.metrics.waiting]).toEqual([true, 1])
    await time.run(10)
    expect(resume).not.toHaveBeenCalled()
    if (cause === 'room') pipeline.end(8, periods[0] ?? 0)
    else fairQueuing.stop()
    await time.run(1)
    expect(resume).toHaveBeenCalledOnce()
    expect([pipeline.mayBegin(), pipeline.heldMs, fairQueuing.metrics.waiting]).toEqual([true, 10, 0])
  },
)

it('Redis clients may connect while the node starts, and are queued fairly afterwards', async () => {
  const cluster = new TestCluster({ names: ['n1'], shards: 1 })
  const machine = cluster.machine('n1')
  machine.start()
  expect(machine.node?.openShare('one:1', () => {})).toBeNull()
  await cluster.until('it has started', () => machine.started)
  expect(machine.node?.openShare('one:1', () => {})?.mayBegin()).toBe(true)
})
