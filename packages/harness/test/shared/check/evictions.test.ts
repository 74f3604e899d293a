import type { NodeStatus } from '@quorate/node'
import { ownerKey, pageKey, pinnedDatabases, type StagedEntry } from '@quorate/protocol'
import type { Removal } from '@quorate/state-machine'
import { expect, test, vi } from 'vitest'
import { replyRows } from '../../../../node/src/shard/programs/large/stored-reply.ts'
import { Evictions } from '../../../src/shared/check/evictions.ts'

const removal = (
  cause: Removal['cause'],
  name: string,
  removedVersion: number,
  version: number,
): Removal => ({
  cause,
  slotEpoch: 3,
  version,
  removedVersion,
  deadline: 0,
  key: new TextEncoder().encode(name),
})

test('each eviction becomes one operation of the history, however many replicas report it, and expiries are ignored', () => {
  let now = 10
  const evictions = new Evictions(() => now)
  evictions.reported(1, [removal('evicted', 'a', 5, 7), removal('expired', 'b', 6, 8)])
  now = 20
  evictions.reported(1, [removal('evicted', 'a', 5, 7)])
  evictions.reported(2, [removal('evicted', 'c', 5, 7)])
  expect(evictions.operations).toMatchObject([
    { f: 'evict', key: 'a', expectedVersion: 5, position: { epoch: 3, version: 7 }, shard: 1, returnMs: 10 },
    { f: 'evict', key: 'c', expectedVersion: 5, position: { epoch: 3, version: 7 }, shard: 2, returnMs: 20 },
  ])
  expect(evictions.violations).toEqual([])
})

test('the eviction checker reports replicas that removed different entries at the same version', () => {
  const evictions = new Evictions(() => 0)
  evictions.reported(1, [removal('evicted', 'a', 5, 7)])
  evictions.reported(1, [removal('evicted', 'a', 6, 7)])
  expect(evictions.violations).toHaveLength(1)
})

test('the eviction checker reports the eviction of a key that no client used', () => {
  const evictions = new Evictions(() => 0)
  evictions.reported(1, [removal('evicted', 'a', 5, 7), removal('evicted', 'b', 6, 8)])
  evictions.checkKeys([{ key: 'a' }])
  expect(evictions.violations).toMatchObject([{ message: 'b was evicted, but no client used that key' }])
})

const { slot } = pinnedDatabases[0]
const id = (byte: number) => new Uint8Array(8).fill(byte)
const row = (key: Uint8Array, length: number) =>
  ({ key, value: { type: 'bytes', bytes: new Uint8Array(length) }, pinned: true }) as StagedEntry
const replyIn = (inSlot: number, number: number, length: number, mayDrop = false) =>
  replyRows(
    { now: 0, slot: inSlot },
    { id: id(number), mayDrop },
    id(9),
    new Uint8Array(length),
  ) as unknown as StagedEntry[]
const reply = replyIn(slot, 1, 5_000)
const collection = (length: number) => [row(ownerKey(slot, id(2)), 20), row(pageKey(slot, id(2), 0), length)]

test.each([
  ['accepts a database that exceeds its quota only by a stored reply', [...reply, ...collection(900)], 0],
  [
    'reports a database whose collections exceed its quota, beside a stored reply',
    [...reply, ...collection(1_300)],
    1,
  ],
  ['reports a database that exceeds its quota when no reply may exist', null, 1],
])('the eviction checker %s', async (_, entries, violations) => {
  const evictions = new Evictions(() => 0)
  const databases = [{ database: 16, bytes: 6_500, bytesMax: 1_000 }]
  const status = { id: 'n1', shards: [{ group: 1, bytes: 6_500, bytesMax: 2_000, databases }] }
  const read = Promise.resolve(entries)
  evictions.observe(status as unknown as NodeStatus, entries && { slotEntries: () => read })
  await read
  expect(evictions.violations).toHaveLength(violations)
})

const ORDINARY_SLOT = 7
const ordinaryReply = replyIn(ORDINARY_SLOT, 1, 5_000)
const twoReplies = (length: number, mayDrop: boolean) =>
  [1, 2].flatMap((number) => replyIn(ORDINARY_SLOT, number, length, mayDrop))

test.each([
  ['accepts a shard that exceeds its limit only by a stored reply', ordinaryReply, 6_500, 6_500, 0],
  ['reports a shard that exceeds its limit beside a stored reply', ordinaryReply, 9_000, 9_000, 1],
  ['reports a shard that exceeds its limit while a reply could exist, but none does', [], 6_500, 6_500, 1],
  ['reports two replies that may be dropped, and exceed the room', twoReplies(1_000, true), 3_000, 3_000, 1],
  ['accepts two replies of pops within the room and one quota', twoReplies(1_000, false), 3_000, 3_000, 0],
  ['reports two replies of pops beyond the room and one quota', twoReplies(2_000, false), 5_000, 5_000, 1],
  ['accepts a shard whose reply is released while it is read', [], 6_500, 1_000, 0],
])('the eviction checker %s', async (_, entries, before, after, violations) => {
  const evictions = new Evictions(() => 0)
  const statusWith = (bytes) => ({ id: 'n1', shards: [{ group: 1, bytes, bytesMax: 2_000 }] })
  const node = { slotEntries: async () => entries, status: vi.fn<() => unknown>(() => statusWith(after)) }
  evictions.observe(statusWith(before), node, [ORDINARY_SLOT])
  await vi.waitFor(() => expect(node.status).toHaveBeenCalled(), { interval: 1 })
  expect(evictions.violations).toHaveLength(violations)
})
