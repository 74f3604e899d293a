// One connection of one client answers each request as if it were the only one.
import { anonymousAdmin } from '../../../src/access/access.ts'
import {
  type Answer,
  type ClientReply,
  type ClientRequest,
  decodeServerFrame,
  encodeClientFrame,
  encodeSection,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { durationBoundsMs } from '@quorate/storage'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { ClientConnection } from '../../../src/server/native/client-connection.ts'
import { RequestCounts } from '../../../src/observability/request-counts.ts'
import { MapFrames } from '../../../src/server/native/map-frames.ts'
import { RequestBudget } from '../../../src/server/native/request-budget.ts'
import type { ServedShard } from '../../../src/server/service.ts'
import type { Caller } from '../../../src/access/caller.ts'
import type { NearCaller } from '../../../src/shard/near/invalidation-barrier.ts'
import { Turn } from '../../../src/base/turn.ts'
import { bareFairQueuing } from '../../support/bare-fair-queuing.ts'
import { emptyMap as map } from '../../support/empty-map.ts'
import { largeTransferMemory } from '../../support/large-transfer-memory.ts'
import { bareNearClients } from '../../support/near-clients.ts'
import { noWatches, unwatched } from '../../support/no-watches.ts'
import { OverloadCounts } from '../../../src/base/overloads.ts'

const NOW = 1_000_000
const OWN = 1
const LED_ELSEWHERE = 2
const UNKNOWN = 3
const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text))

type Kind = 'read' | 'set' | 'del' | 'close' | 'rubbish' | 'otherGroup' | 'tooLate'
interface ShardCall {
  readonly kind: Kind
  readonly group: number
  /** The number of keys of a read; for other kinds only a difference between requests. */
  readonly size: number
}

function sectionOf({ kind, group, size }: ShardCall): Uint8Array {
  const session = { group, version: size }
  if (kind === 'rubbish') return bytes('x'.repeat(size))
  if (kind === 'close') return encodeSection({ kind: 'closeSession', group, session })
  const base = { sequence: 1, notAfter: kind === 'tooLate' ? NOW + 1e9 : NOW, key: bytes(`k${size}`) }
  const value = { type: 'bytes', bytes: bytes('v'.repeat(size)) } as const
  return encodeSection({
    kind: 'commands',
    group: kind === 'otherGroup' ? group + 1 : group,
    session,
    ackedUpTo: 0,
    commands: [
      kind === 'del'
        ? { ...base, op: 'del', condition: { type: 'always' } }
        : { ...base, op: 'set', value, condition: { type: 'always' }, ttl: 0 },
    ],
  })
}

function requestOf(requested: ShardCall, requestId: number): ClientRequest {
  const { kind, group, size } = requested
  if (kind !== 'read') return { type: 'write', requestId, group, section: sectionOf(requested) }
  const keys = Array.from({ length: size }, (_, at) => bytes(`${size}/${at}`))
  return { type: 'read', requestId, section: { group, keys } }
}

/** Connects to a node that leads one group. It answers with what it was asked, or always with `value`, when `settle` lets it. */
function connected(value?: Uint8Array): {
  readonly sendRequest: (frames: readonly (readonly ClientRequest[])[]) => void
  readonly settle: (order: readonly number[]) => Map<number, Omit<ClientReply, 'requestId'>[]>
  readonly connection: ClientConnection
  /** How many frames were sent and not read yet. */
  readonly heard: () => number
  readonly counts: RequestCounts
  readonly overloads: OverloadCounts
  readonly pass: (ms: number) => void
  /** Gives the client's token other rights. */
  readonly become: (caller: Caller) => void
  /** The near cache of each lease read so far. */
  readonly nearCallers: readonly (NearCaller | null)[]
} {
  const counts = new RequestCounts()
  const overloads = new OverloadCounts()
  let now = NOW
  let caller = anonymousAdmin
  const nearCallers: (NearCaller | null)[] = []
  const sent: Uint8Array[] = []
  const open: (() => void)[] = []
  const endOfTurn: (() => void)[] = []
  const timers = {
    after: () => ({ cancel: () => {} }),
    endOfTurn: (callback: () => void) => void endOfTurn.push(callback),
  }
  const turn = new Turn(timers, (error) => {
    throw error
  })
  const reported = (what: string): Answer[] => [
    {
      type: 'applied',
      position: { epoch: 1, version: 1, t: NOW },
      result: {
        type: 'entry',
        version: 1,
        expiresAt: 0,
        value: { type: 'bytes', bytes: value ?? bytes(what) },
      },
    },
  ]
  const shard = (isLeader: boolean): ServedShard => {
    return {
      isLeader,
      leaderTime: isLeader ? NOW : null,
      clock: NOW - 1,
      locks: { table: null },
      watch: unwatched,
      relaxedRead: (_read, _how, nearCaller) => void nearCallers.push(nearCaller),
      read: ({ keys, answers, refused }) =>
        void open.push(() =>
          isLeader
            ? answers(reported(keys.map((key) => Buffer.from(key).toString()).join()))
            : refused('NOT_LEADER'),
        ),
      write: (section, header, requester) => {
        open.push(() => {
          if (!isLeader) return requester.refused('NOT_LEADER')
          if (section.length % 5 === 0) return requester.open('NOT_LEADER')
          return requester.answers(
            reported(`${header.kind} ${header.deletesOnly} ${Buffer.from(section).toString('base64')}`),
          )
        })
      },
    }
  }
  const shards = new Map([
    [OWN, shard(true)],
    [LED_ELSEWHERE, shard(false)],
  ])
  const wire: Connection = {
    remote: 'a client',
    bufferedBytes: 0,
    send: (frame) => void sent.push(frame.slice()),
    close: () => void sent.push(bytes('closed')),
  }
  const connection = new ClientConnection(wire, {
    nearClients: bareNearClients(),
    largeTransfers: largeTransferMemory(),
    timers,
    watches: noWatches,
    fairQueuing: bareFairQueuing(),
    turn,
    service: {
      identity: () => ({ name: 'n1', boot: 1, clusterId: map.clusterId }),
      map: () => map,
      shard: (group) => shards.get(group) ?? null,
      isMapped: () => false,
      leaderHint: (group) => (group === LED_ELSEWHERE ? 'n2:7400' : null),
      newOwnerOf: () => null,
      slotsMovedWith: (slot) => [slot],
      statusJson: () => '{}',
      historyJson: () => '{}',
      operate: async () => '{}',
      copyShard: () => expect.fail('nobody makes a backup'),
      raiseVersions: () => expect.fail('nobody restores one'),
      now: () => now,
    },
    counts,
    frames: new MapFrames(),
    waiterBudget: new RequestBudget({ requests: 100, bytes: 100_000 }),
    budget: new RequestBudget({ requests: 100, bytes: 100_000 }),
    admin: null,
    hot: { counts: null },
    overloads,
    access: { callerOf: () => caller },
    audit: { logRefusal: () => undefined, operation: () => undefined },
  })
  const version = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
  connection.receive(encodeClientFrame({ type: 'hello', ...version, clusterId: null, features: 0 }))
  return {
    connection,
    counts,
    overloads,
    pass: (ms) => void (now += ms),
    become: (other) => {
      caller = other
      connection.checkAccess()
    },
    nearCallers,
    heard: () => sent.length,
    sendRequest: (frames) => {
      for (const requests of frames) {
        const frame = encodeClientFrame({ type: 'requests', mapEpoch: 1, requests })
        connection.receive(frame)
        // The frame is only lent: the next one may overwrite it.
        if (frames.length > 1) frame.fill(0xdb)
      }
    },
    settle: (order) => {
      for (const place of order)
        for (const answer of open.splice(place % Math.max(1, open.length), 1)) answer()
      for (const answer of open.splice(0)) answer()
      for (const callback of endOfTurn.splice(0)) callback()
      const replies = new Map<number, Omit<ClientReply, 'requestId'>[]>()
      for (const frame of sent.splice(0)) {
        const decoded = decodeServerFrame(frame)
        if (decoded.type !== 'replies') continue
        for (const { requestId, ...reply } of decoded.replies.filter((one) => 'requestId' in one))
          replies.set(requestId, [...(replies.get(requestId) ?? []), reply])
      }
      return replies
    },
  }
}

const requested: fc.Arbitrary<ShardCall> = fc.record({
  kind: fc.constantFrom('read', 'set', 'del', 'close', 'rubbish', 'otherGroup', 'tooLate'),
  group: fc.constantFrom(OWN, OWN, OWN, LED_ELSEWHERE, UNKNOWN),
  size: fc.integer({ min: 1, max: 30 }),
})

type Reply = Omit<ClientReply, 'requestId'>

it('E11: each request gets exactly one reply, which does not depend on earlier requests or on the rest of its frame', async () => {
  const known = new Map<string, readonly Reply[] | undefined>()
  const alone = (one: ShardCall): readonly Reply[] | undefined => {
    const name = JSON.stringify(one)
    if (!known.has(name)) {
      const connection = connected()
      connection.sendRequest([[requestOf(one, 1)]])
      known.set(name, connection.settle([]).get(1))
    }
    return known.get(name)
  }
  await fc.assert(
    fc.property(
      fc.array(fc.array(requested, { minLength: 1, maxLength: 6 }), { minLength: 1, maxLength: 12 }),
      fc.array(fc.nat(50), { maxLength: 40 }),
      (frames, order) => {
        let requestId = 0
        const batched = connected()
        batched.sendRequest(frames.map((frame) => frame.map((one) => requestOf(one, (requestId += 1)))))
        const replies = batched.settle(order)
        for (const [at, one] of frames.flat().entries()) {
          expect(alone(one)).toHaveLength(1)
          expect(replies.get(at + 1)).toEqual(alone(one))
        }
        // The requests leave nothing behind: no place taken, no bytes counted.
        expect(batched.connection.idleSince).not.toBe(null)
      },
    ),
    { numRuns: 100 },
  )
  const seen = [...known.values()].flatMap((replies) => replies ?? [])
  expect(
    [
      ...new Set(seen.map((reply) => ('code' in reply ? `${reply.type} ${String(reply.code)}` : reply.type))),
    ].toSorted(),
  ).toEqual([
    'answers',
    'open NOT_LEADER',
    'refused BAD_FRAME',
    'refused LATE',
    'refused NOT_LEADER',
    'refused WRONG_SHARD',
  ])
})

it("reads beyond a client's limit of unsent replies are refused as OVERLOADED, and the connection stays open", () => {
  const { sendRequest, settle, overloads } = connected(new Uint8Array(900_000))
  /** Returns the reads that were refused. */
  const refusedOf = (ids: number[]): number[] => {
    sendRequest([ids.map((requestId) => requestOf({ kind: 'read', group: OWN, size: 1 }, requestId))])
    const replies = settle([])
    expect(replies.size).toBe(ids.length)
    return ids.filter((id) =>
      replies.get(id)?.some((reply) => 'code' in reply && reply.code === 'OVERLOADED'),
    )
  }
  const refused = refusedOf(Array.from({ length: 45 }, (_, at) => at + 1))
  expect(refused).toHaveLength(45 - 37)
  expect(overloads.byReason.slow_client).toBe(refused.length)
  expect(refusedOf(refused)).toEqual([])
})

it("the time from a request's arrival to its reply is recorded by kind, except for refused requests", () => {
  const { sendRequest, settle, counts, pass } = connected()
  sendRequest([[requestOf({ kind: 'read', group: OWN, size: 1 }, 1)]])
  pass(3)
  sendRequest([
    [
      requestOf({ kind: 'set', group: OWN, size: 2 }, 2),
      requestOf({ kind: 'read', group: LED_ELSEWHERE, size: 1 }, 3),
    ],
  ])
  pass(20)
  settle([])
  const { read, write, scan } = counts.durations
  const sums = [read, write, scan].map(({ sumMs, counts: classes }) => [
    sumMs,
    classes.reduce((sum, count) => sum + count),
  ])
  expect(sums).toEqual([
    [23, 1],
    [20, 1],
    [0, 0],
  ])
  expect(read.counts[durationBoundsMs.indexOf(25)]).toBe(1)
})

it('a keep-alive is sent only to a client that waits for an answer and has received nothing for a while', () => {
  const { connection, sendRequest, heard, settle } = connected()
  const atFirst = heard()
  connection.sendKeepalive(NOW)
  expect(heard()).toBe(atFirst)
  sendRequest([[requestOf({ kind: 'read', group: OWN, size: 1 }, 1)]])
  connection.sendKeepalive(NOW - 1)
  expect(heard()).toBe(atFirst)
  connection.sendKeepalive(NOW)
  expect(heard()).toBe(atFirst + 1)
  // It is no answer: that comes, once.
  expect(settle([]).get(1)).toHaveLength(1)
  connection.sendKeepalive(NOW)
  expect(heard()).toBe(0)
})

const remembering: ClientRequest = {
  type: 'read',
  requestId: 1,
  how: { consistency: 'lease' },
  section: { group: OWN, keys: [bytes('k')] },
  near: { versions: [0], wantsTracking: true },
}

it.each<[string, Partial<Caller>, number]>([
  ['loses the right to read', { rights: new Set(['write']) }, 1],
  ['may read fewer keys', { prefixes: [Buffer.from('public:')] }, 1],
  ['loses only other rights', { rights: new Set(['read']) }, 0],
])(
  "a client's near cache is reset only if its read rights change, here for a token that %s",
  (_, change, resetCount) => {
    const { sendRequest, nearCallers, become } = connected()
    sendRequest([[remembering]])
    become({ ...anonymousAdmin, ...change })
    expect(nearCallers).toMatchObject([{ wantsTracking: true, client: { resetCount } }])
  },
)

it('a client may release unknown holders, but confirming an unknown invalidation closes its connection', () => {
  const { connection, sendRequest, nearCallers, heard } = connected()
  sendRequest([[remembering]])
  const atFirst = heard()
  connection.receive(encodeClientFrame({ type: 'renew', renewal: 1, reads: 0 }))
  connection.receive(encodeClientFrame({ type: 'release', holders: [1, 2] }))
  expect([heard(), nearCallers[0]?.client.isTrusted]).toEqual([atFirst, true])
  connection.receive(encodeClientFrame({ type: 'invalidationAck', upTo: 1 }))
  // The reason, and the end of the connection.
  expect([heard(), nearCallers[0]?.client.isTrusted]).toEqual([atFirst + 2, false])
})
