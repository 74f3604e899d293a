// Requests that wait for their client's share, between the socket and the shard.
import {
  type ClientReply,
  decodeServerFrame,
  encodeClientFrame,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { anyAdmin, type Denial } from '../src/access/access.ts'
import type { Caller } from '../src/access/caller.ts'
import { TokenUses } from '../src/access/token-uses.ts'
import { ClientAcceptor } from '../src/doors/native/client-acceptor.ts'
import type { ServedShard, Service } from '../src/doors/service.ts'
import type { NodeEvent } from '../src/event.ts'
import type { ReadRequest } from '../src/requests.ts'
import { WAIT_MS_MAX } from '../src/shares/shares.ts'
import { Turn } from '../src/turn.ts'
import { bareShares } from './support/bare-shares.ts'
import { TestCluster } from './support/cluster.ts'
import { emptyMap as map } from './support/empty-map.ts'
import { bareNearClients } from './support/near-clients.ts'
import { noWatches, unwatched } from './support/no-watches.ts'

const LED_HERE = 1
const LED_ELSEWHERE = 2
/** A read of so many keys fills the smallest window. */
const MANY_KEYS = 130

/** A node whose shard answers nothing by itself. The token `shop` has asked for one key, so that no other client is alone. */
function openNode() {
  const time = new VirtualTime()
  const now = (): number => time.nowMs
  const turn = new Turn(time.timers, (error) => expect.fail(error.message))
  const events: NodeEvent[] = []
  const shares = bareShares({ now, turn, timers: time.timers }, (event) => events.push(event))
  const reads: ReadRequest[] = []
  const shard: ServedShard = {
    clock: 1,
    write: () => expect.fail('nobody writes'),
    relaxedRead: () => expect.fail('all reads are linearizable'),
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
    shares,
    turn,
    timers: time.timers,
    nearClients: bareNearClients(),
    watches: noWatches,
    admin: null,
    hot: { counts: null },
    access: { callerOf: ({ token }) => callers.get(token) ?? { ...anyAdmin, name: token ?? null } },
    audit: { tell: () => undefined, operation: () => undefined },
    tokenUses: new TokenUses(now),
  })
  const join = (token: string) => {
    const replies: ClientReply[] = []
    const send = (bytes: Uint8Array): void => {
      const frame = decodeServerFrame(bytes)
      if (frame.type === 'replies') replies.push(...(frame.replies as ClientReply[]))
    }
    const wire = acceptor.accept({ remote: `${token}:1`, token, bufferedBytes: 0, send, close: () => {} })
    const version = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
    wire.frame(encodeClientFrame({ type: 'hello', ...version, clusterId: null, features: 0 }))
    /** Each key is one byte, the id of the request. */
    const read = (requestId: number, count = MANY_KEYS, group = LED_HERE): void => {
      const section = { group, keys: Array.from({ length: count }, () => Uint8Array.of(requestId)) }
      const frame = encodeClientFrame({
        type: 'requests',
        mapEpoch: 1,
        requests: [{ type: 'read', requestId, section }],
      })
      wire.frame(frame)
      // A socket uses its buffer again.
      frame.fill(0)
    }
    return { read, replies, wire }
  }
  const shop = join('shop')
  shop.read(100, 1)
  reads.pop()?.answers([])
  return {
    time,
    shares,
    events,
    callers,
    acceptor,
    shop,
    greedy: join('batch'),
    reads,
    begun: () => reads.map(({ keys }) => keys[0]?.[0]),
  }
}

it('large requests begin one after the other with their own keys, while small ones and refusals do not wait', async () => {
  const { time, shop, greedy, reads, begun } = openNode()
  for (const id of [1, 2, 3]) greedy.read(id)
  greedy.read(4, MANY_KEYS, LED_ELSEWHERE)
  shop.read(101, 1)
  await time.run(1)
  expect(begun()).toEqual([1, 101])
  expect(greedy.replies).toMatchObject([{ requestId: 4, code: 'NOT_LEADER' }])
  reads[0]?.answers([])
  await time.run(1)
  expect(begun()).toEqual([1, 101, 2])
})

it('requests that a shard does not answer stop counting, and those that have waited too long are refused', async () => {
  const { time, shares, events, acceptor, greedy, begun } = openNode()
  for (let id = 1; id <= 80; id += 1) greedy.read(id)
  await time.run(WAIT_MS_MAX - 1)
  expect(begun().length).toBeGreaterThan(40)
  expect(greedy.replies).toEqual([])
  await time.run(10)
  const refused = greedy.replies.filter((reply) => reply.type === 'refused' && reply.code === 'OVERLOADED')
  expect([...begun(), ...refused.map(({ requestId }) => requestId)]).toEqual(
    Array.from({ length: 80 }, (_, at) => at + 1),
  )
  const heldMs = expect.closeTo(WAIT_MS_MAX, -1) as number
  expect(acceptor.reports()).toMatchObject([{ heldMs: 0 }, { heldMs, underWay: begun().length }])
  expect(shares.measures).toEqual({
    waiting: 0,
    tokens: [{ token: 'batch', heldMs, waited: 79, refused: refused.length }],
  })
  expect(shares.held).toMatchObject([{ address: 'batch:1', token: 'batch', protocol: 'quorate' }])
  expect(events).toEqual([{ code: 'client_held_back', by: 'batch', from: 'batch:1', protocol: 'quorate' }])
})

it('a request that has waited needs the rights that its token has when it begins', async () => {
  const { time, callers, acceptor, greedy, begun } = openNode()
  for (const id of [1, 2]) greedy.read(id)
  callers.set('batch', { ...anyAdmin, name: 'batch', rights: new Set(['write']) })
  acceptor.checkAccess()
  await time.run(100)
  expect(begun()).toEqual([1])
  expect(greedy.replies).toMatchObject([{ requestId: 2, code: 'NOT_ALLOWED' }])
})

it.each(['is revoked', 'hangs up'])(
  'nothing more begins for a client that %s, and no timer is left',
  async (how) => {
    const { time, callers, acceptor, greedy, reads, begun } = openNode()
    await time.run(1_000)
    const atRest = time.armed()
    for (const id of [1, 2, 3]) greedy.read(id)
    callers.set('batch', { code: 'NOT_ALLOWED', message: 'revoked' })
    if (how === 'is revoked') acceptor.checkAccess()
    else greedy.wire.closed('by the client')
    reads[0]?.answers([])
    await time.run(1_000)
    expect(begun()).toEqual([1])
    expect(time.armed()).toBe(atRest)
  },
)

it.each(['connection', 'node'])(
  'a Redis pipeline waits in order, but not beyond the end of its %s',
  async (ending) => {
    const { time, shares } = openNode()
    const [other, pipeline] = [shares.openRedis('other:1', String), shares.openRedis('pipeline:1', String)]
    expect([other.asksAlone(), pipeline.asksAlone()]).toEqual([true, false])
    const size = { kind: 'get', words: 2, bytes: 10 }
    const begun: number[] = []
    const answers: (() => void)[] = []
    const run = (id: number) => (): Promise<number> => {
      begun.push(id)
      return new Promise((resolve) => answers.push(() => resolve(id)))
    }
    const ids = Array.from({ length: 100 }, (_, id) => id)
    const replies = ids.map((id) => pipeline.carryOut(size, run(id)))
    const atOnce = begun.length
    expect(atOnce).toBeLessThan(32)
    expect(await other.carryOut(size, async () => 'served')).toBe('served')
    for (const answer of answers.splice(0)) answer()
    await time.run(1)
    expect(begun.length).toBeGreaterThan(atOnce)
    expect(begun.length).toBeLessThan(ids.length)
    if (ending === 'connection') pipeline.close()
    else shares.stop()
    for (const answer of answers) answer()
    expect([begun, await Promise.all(replies)]).toEqual([ids, ids])
  },
)

it('Redis clients may connect while the node starts, and have their shares afterwards', async () => {
  const cluster = new TestCluster({ names: ['n1'], shards: 1 })
  const machine = cluster.machine('n1')
  machine.start()
  const early = ['one:1', 'other:1'].map((address) => machine.node?.openShare(address))
  expect(early.map((share) => share?.asksAlone())).toEqual([true, true])
  await cluster.until('it has started', () => machine.started)
  expect(early.map((share) => share?.asksAlone())).toEqual([true, false])
})
