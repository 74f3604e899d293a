// A node tells clients where slots went that it refuses, if they know such hints, and ahead of the refusals.
import { anonymousAdmin } from '../../../src/access/access.ts'
import {
  type Answer,
  type ClientRequest,
  decodeServerFrame,
  encodeClientFrame,
  encodeSection,
  FEATURE_SLOT_MOVES,
  limits,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  type ServerFrame,
  slotOf,
} from '@quorate/protocol'
import { expect, it } from 'vitest'
import { ClientConnection } from '../../../src/server/native/client-connection.ts'
import { MapFrames } from '../../../src/server/native/map-frames.ts'
import { RequestBudget } from '../../../src/server/native/request-budget.ts'
import type { ServedShard } from '../../../src/server/service.ts'
import { RequestCounts } from '../../../src/observability/request-counts.ts'
import { Turn } from '../../../src/base/turn.ts'
import { bareFairQueuing } from '../../support/bare-fair-queuing.ts'
import { emptyMap as map } from '../../support/empty-map.ts'
import { largeTransferMemory } from '../../support/large-transfer-memory.ts'
import { bareNearClients } from '../../support/near-clients.ts'
import { noWatches, unwatched } from '../../support/no-watches.ts'
import { OverloadCounts } from '../../../src/base/overloads.ts'

const NOW = 1_000_000
const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text))
const position = { epoch: 1, version: 1, t: NOW }
const moved: Answer = { type: 'refused', code: 'MOVED', position }
const done: Answer = { type: 'applied', position, result: { type: 'written', version: 1 } }

/** Slots that have left the shard at once. */
const movedWith = ['d', 'e', 'f'].map((key) => slotOf(bytes(key)))

interface Options {
  readonly features: number
  /** What the shard says to a write or a read. */
  readonly said?: readonly Answer[] | 'MOVED'
}

/** Sends the requests to a node that hosts shard 1, and returns what it answers. Whatever left for shard 2 is at `n2`. */
function notify({ features, said = [] }: Options, ...requests: ClientRequest[]): ServerFrame[] {
  const sent: ServerFrame[] = []
  const endOfTurn: (() => void)[] = []
  const timers = {
    after: () => ({ cancel: () => undefined }),
    endOfTurn: (run: () => void) => void endOfTurn.push(run),
  }
  const shard: ServedShard = {
    isLeader: true,
    leaderTime: NOW,
    clock: NOW,
    write: (_section, _header, requester) =>
      said === 'MOVED' ? requester.refused(said) : requester.answers(said),
    read: ({ answers, refused }) => (said === 'MOVED' ? refused(said) : answers(said)),
    locks: { table: null },
    watch: unwatched,
    relaxedRead: () => expect.fail('nobody asks for less than a linearizable read'),
  }
  const wire = {
    remote: 'a client',
    bufferedBytes: 0,
    send: (frame: Uint8Array) => void sent.push(decodeServerFrame(frame)),
    close: () => expect.fail('the connection stays'),
  }
  const connection = new ClientConnection(wire, {
    nearClients: bareNearClients(),
    largeTransfers: largeTransferMemory(),
    timers,
    watches: noWatches,
    fairQueuing: bareFairQueuing(),
    turn: new Turn(timers, (error) => {
      throw error
    }),
    service: {
      identity: () => ({ name: 'n1', boot: 1, clusterId: map.clusterId }),
      map: () => map,
      shard: (group) => (group === 1 ? shard : null),
      isMapped: () => false,
      leaderHint: (group) => (group === 2 ? 'n2:7400' : null),
      newOwnerOf: (slot) => (slot === slotOf(bytes('lost')) ? null : 2),
      slotsMovedWith: (slot) => (movedWith.includes(slot) ? movedWith : [slot]),
      statusJson: () => '{}',
      historyJson: () => '{}',
      operate: async () => '{}',
      copyShard: () => expect.fail('nobody makes a backup'),
      raiseVersions: () => expect.fail('nobody restores one'),
      now: () => NOW,
    },
    counts: new RequestCounts(),
    overloads: new OverloadCounts(),
    frames: new MapFrames(),
    waiterBudget: new RequestBudget({ requests: 100, bytes: 100_000 }),
    budget: new RequestBudget({ requests: 100, bytes: 100_000 }),
    admin: null,
    hot: { counts: null },
    access: { callerOf: () => anonymousAdmin },
    audit: { logRefusal: () => undefined, operation: () => undefined },
  })
  const version = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
  connection.receive(encodeClientFrame({ type: 'hello', ...version, clusterId: null, features }))
  sent.length = 0
  const frame = encodeClientFrame({ type: 'requests', mapEpoch: 1, requests })
  connection.receive(frame)
  frame.fill(0xdb)
  for (const run of endOfTurn.splice(0)) run()
  return sent
}

function write(group: number, keys: readonly string[]): ClientRequest {
  const commands = keys.map((key, at) => {
    return { op: 'incr', by: 1, key: bytes(key), sequence: at + 1, notAfter: NOW } as const
  })
  const session = { group, version: 1 }
  const section = encodeSection({ kind: 'commands', group, session, ackedUpTo: 0, commands })
  return { type: 'write', requestId: 1, group, section }
}

function read(keys: readonly string[]): ClientRequest {
  return { type: 'read', requestId: 1, section: { group: 1, keys: keys.map(bytes) } }
}

function scan(first: number): ClientRequest {
  const slots = new Uint8Array(limits.slots / 8)
  for (const slot of [first, first + 1, first + 300])
    slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
  const section = { group: 1, slots, after: bytes(''), prefix: bytes(''), limit: 10 }
  return { type: 'scan', requestId: 1, section }
}

const features = FEATURE_SLOT_MOVES
const hint = (slots: readonly number[], from = 1): ServerFrame => {
  return { type: 'hints', hints: [{ from, to: 2, leader: 'n2:7400', slots }] }
}
const slotsOf = (...keys: readonly string[]): number[] => keys.map((key) => slotOf(bytes(key)))

it.each([
  ['commands', { said: [moved, done, moved] }, write(1, ['a', 'b', 'c']), slotsOf('a', 'c')],
  [
    'commands that the leader refuses before the log',
    { said: 'MOVED' },
    write(1, ['a', 'b']),
    slotsOf('a', 'b'),
  ],
  [
    'commands, including the other slots of the same move',
    { said: [moved, moved] },
    write(1, ['e', 'f']),
    movedWith,
  ],
  ['a read that the leader refuses at once', { said: 'MOVED' }, read(['a', 'b']), slotsOf('a', 'b')],
  ['a read', { said: [done, moved] }, read(['a', 'b']), slotsOf('b')],
  ['a scan', { said: [moved] }, scan(4_711), [4_711]],
] as const)('a client gets a slot hint before the MOVED reply to %s', (_what, options, request, slots) => {
  const [first, second, ...more] = notify({ ...options, features }, request)
  expect([first, second?.type, more]).toEqual([hint(slots), 'replies', []])
})

it('a request for a retired shard gets a hint to the new owner of its slots, even beside a malformed request', () => {
  const rubbish = { type: 'write', requestId: 2, group: 7, section: bytes('rubbish') } as const
  const [first, second] = notify({ features }, write(7, ['a']), rubbish)
  expect(first).toEqual(hint(slotsOf('a'), 7))
  expect(second).toMatchObject({ replies: [{ code: 'WRONG_SHARD' }, { code: 'WRONG_SHARD' }] })
})

it('no slot hint is sent if the new owner is unknown, if no slot has moved, or if the client does not support hints', () => {
  expect(notify({ features, said: [moved] }, read(['lost'])).map(({ type }) => type)).toEqual(['replies'])
  expect(notify({ features: 0, said: [moved] }, read(['a'])).map(({ type }) => type)).toEqual(['replies'])
  expect(notify({ features, said: [done] }, read(['a'])).map(({ type }) => type)).toEqual(['replies'])
})
