import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  negotiateProtocol,
  BadFrameError,
  decodeConfiguration,
  decodeShardMap,
  emptyShardMap,
  encodeConfiguration,
  encodeShardMap,
  type ShardMap,
} from '../../src/index.ts'
import { configuration, shardMap } from '../support/arbitraries.ts'
import { comparable } from '../support/comparable.ts'

test('decoding the same map again returns the cached object, even if the first buffer was overwritten', () => {
  const map = { ...emptyShardMap('0'.repeat(32)), epoch: 7 }
  const bytes = encodeShardMap(map)
  const lent = bytes.slice()
  const known = decodeShardMap(lent)
  lent.fill(0xdb)
  expect(decodeShardMap(bytes)).toBe(known)
  expect(decodeShardMap(encodeShardMap({ ...map, epoch: 8 })).epoch).toBe(8)
  expect(decodeShardMap(bytes)).toEqual(known)
})

test('decoded maps with equal slots share one slots array, and other maps get their own', () => {
  const map = emptyShardMap('0'.repeat(32))
  const decoded = (epoch: number, slots = map.slots): ShardMap =>
    decodeShardMap(encodeShardMap({ ...map, epoch, slots }))
  const first = decoded(1)
  expect(decoded(2).slots).toBe(first.slots)
  const group = { group: 1, replicas: [], founders: [], foundedAt: 0, change: null }
  const slots = map.slots.slice().fill(1, 5, 9)
  const other = decodeShardMap(encodeShardMap({ ...map, epoch: 3, groups: [group], slots }))
  expect(other.slots).toEqual(slots)
  expect(decoded(4).slots).toEqual(map.slots)
  // The slots are known, and their group is not there any more.
  expect(() => encodeShardMap({ ...map, epoch: 5, slots })).toThrow('a slot is assigned to an unknown group')
})

test('a configuration survives encoding and decoding', async () => {
  await fc.assert(
    fc.property(configuration, (original) => {
      expect(decodeConfiguration(encodeConfiguration(original))).toEqual(original)
    }),
    { numRuns: 500 },
  )
})

describe('configurations', () => {
  const lists = (...each: number[][]): Uint8Array => {
    const bytes = [1]
    for (const list of each) {
      bytes.push(list.length)
      for (const replica of list) bytes.push(...new Uint8Array(new Float64Array([replica]).buffer))
    }
    return Uint8Array.from(bytes)
  }
  test('a well-formed joint configuration is decoded', () => {
    expect(decodeConfiguration(lists([1, 2], [2, 3], [4], [3]))).toEqual({
      voters: [1, 2],
      outgoing: [2, 3],
      learners: [4],
      learnersNext: [3],
    })
  })
  test.each([
    ['a list that is not sorted', lists([2, 1], [], [], [])],
    ['a replica named twice', lists([1, 1], [], [], [])],
    ['a replica 0', lists([0], [], [], [])],
    ['a fractional replica id', lists([1.5], [], [], [])],
    ['a learner that votes', lists([1], [], [1], [])],
    ['a learner that votes in the outgoing half', lists([1], [2], [2], [])],
    ['a next learner that is not outgoing', lists([1], [2], [], [3])],
    ['a next learner that stays a voter', lists([1], [1], [], [1])],
    ['an outgoing half without voters', lists([], [1], [], [])],
    [
      '65 voters',
      lists(
        Array.from({ length: 65 }, (_, at) => at + 1),
        [],
        [],
        [],
      ),
    ],
    ['three lists', lists([1], [], [])],
  ])('a configuration with %s is refused', (_, bytes) => {
    expect(() => decodeConfiguration(bytes)).toThrow(BadFrameError)
  })
})

test('a shard map survives encoding and decoding, in both the runs form and the packed form', async () => {
  await fc.assert(
    fc.property(shardMap, fc.constantFrom('runs', 'packed'), (original, form) => {
      expect(comparable(decodeShardMap(encodeShardMap(original, form)))).toEqual(comparable(original))
    }),
  )
})

test('a map whose slots alternate between two groups survives encoding and decoding', () => {
  const groups = [1, 2].map((group) => ({ group, replicas: [], founders: [], change: null, foundedAt: 5 }))
  const map: ShardMap = {
    clusterId: 'ab'.repeat(16),
    epoch: 7,
    nodes: [],
    nextIncarnation: 1,
    leaving: [],
    removed: [],
    bytesMax: 0,
    groups,
    slots: Uint32Array.from({ length: 16_384 }, (_, slot) => 1 + (slot & 1)),
  }
  expect(comparable(decodeShardMap(encodeShardMap(map)))).toEqual(comparable(map))
})

test.each([1, 2, 3, 4, 255, 256, 1_000])(
  'scattered slots of %i groups are packed compactly and decoded unchanged',
  (count) => {
    const groups = Array.from({ length: count }, (_, at) => {
      return { group: 7 + 70 * at, replicas: [], founders: [], change: null, foundedAt: 5 }
    })
    const slots = Uint32Array.from(
      { length: 16_384 },
      (_, slot) => groups[(slot * 31) % count]?.group ?? 0,
    ).fill(0, 9, 12)
    const map: ShardMap = { ...emptyShardMap('ab'.repeat(16)), epoch: 7, groups, slots }
    const bytes = encodeShardMap(map, 'packed')
    expect(comparable(decodeShardMap(bytes))).toEqual(comparable(map))
    expect(bytes.length).toBeLessThan(2_048 * Math.ceil(Math.log2(count + 1)) + 25 * count + 100)
  },
)

test('a packed shard map is refused if a slot names a group that the map does not list', () => {
  const groups = [1, 2].map((group) => ({ group, replicas: [], founders: [], change: null, foundedAt: 5 }))
  const bytes = encodeShardMap({ ...emptyShardMap('ab'.repeat(16)), groups }, 'packed').slice()
  // The last four slots stand before `bytesMax`. Two bits have room for a third group.
  bytes[bytes.length - 9] = 0b11
  expect(() => decodeShardMap(bytes)).toThrow('a slot is assigned to an unknown group')
})

test('the empty map has epoch 0 and no owner for any slot', () => {
  const map = emptyShardMap('0'.repeat(32))
  expect(comparable(decodeShardMap(encodeShardMap(map)))).toEqual(comparable(map))
  expect(map.epoch).toBe(0)
  expect(map.slots.every((group) => group === 0)).toBe(true)
})

describe('shard maps', () => {
  const node = { dirId: 'cd'.repeat(16), name: 'n1', peerAddress: 'h:7500', clientAddress: 'h:7400' }
  const replica = { incarnation: 1, node: node.dirId }
  const group = { group: 1, replicas: [replica], founders: [1], change: null, foundedAt: 3 }
  const opened = { id: 9, target: [1], cancelled: false, term: 0 }
  const map: ShardMap = {
    clusterId: 'ab'.repeat(16),
    epoch: 7,
    nodes: [node],
    nextIncarnation: 2,
    leaving: [],
    removed: [],
    bytesMax: 0,
    groups: [group],
    slots: new Uint32Array(16_384).fill(1),
  }
  const good = encodeShardMap(map)

  test.each<readonly [string, Partial<ShardMap>]>([
    ['a slot of an unlisted group', { slots: new Uint32Array(16_384).fill(2) }],
    ['16,383 slots', { slots: new Uint32Array(16_383) }],
    ['a replica on an unlisted node', { nodes: [] }],
    ['two nodes with the same name', { nodes: [node, { ...node, dirId: 'ef'.repeat(16) }] }],
    ['one node twice', { nodes: [node, { ...node, name: 'n2' }] }],
    ['groups out of order', { groups: [{ ...group, group: 2 }, group] }],
    ['a group twice', { groups: [group, group] }],
    [
      'one incarnation twice in a group',
      { groups: [{ ...group, replicas: [...group.replicas, ...group.replicas] }] },
    ],
    ['an incarnation that was never issued', { nextIncarnation: 1 }],
    ['a removed node that is still listed', { removed: [node.dirId] }],
    ['a node removed twice', { removed: ['ef'.repeat(16), 'ef'.repeat(16)] }],
    ['an unknown node that leaves', { leaving: ['ef'.repeat(16)] }],
    ['founders out of order', { groups: [{ ...group, founders: [2, 1] }] }],
    ['a change with an empty target', { groups: [{ ...group, change: { ...opened, target: [] } }] }],
    ['a change to an unknown replica', { groups: [{ ...group, change: { ...opened, target: [1, 2] } }] }],
    ['a change without an id', { groups: [{ ...group, change: { ...opened, id: 0 } }] }],
    ['incarnation 0', { groups: [{ ...group, replicas: [{ incarnation: 0, node: node.dirId }] }] }],
    ['a malformed cluster id', { clusterId: 'AB'.repeat(16) }],
    ['a fractional epoch', { epoch: 0.5 }],
  ])('encoding a shard map with %s throws', (_, change) => {
    expect(() => encodeShardMap({ ...map, ...change })).toThrow(/invalid shard map: /)
  })

  test('a shard map is refused if its runs of slots do not end at the last slot', () => {
    // The map ends with one run: `runs u16 | length u16 | group u32`.
    for (const length of [0, 16_383, 16_385]) {
      const bytes = good.slice()
      new DataView(bytes.buffer, bytes.byteOffset).setUint16(bytes.length - 6, length, true)
      expect(() => decodeShardMap(bytes)).toThrow(BadFrameError)
    }
  })

  test('a shard map is refused if a slot names a group that the map does not list', () => {
    const bytes = good.slice()
    new DataView(bytes.buffer, bytes.byteOffset).setUint32(bytes.length - 4, 2, true)
    expect(() => decodeShardMap(bytes)).toThrow(/a slot is assigned to an unknown group/)
  })
})

test('negotiateProtocol picks the newest version that both sides know, or null if there is none', () => {
  expect(negotiateProtocol(1, 1)).toBe(1)
  expect(negotiateProtocol(1, 9)).toBe(4)
  expect(negotiateProtocol(5, 9)).toBeNull()
  expect(negotiateProtocol(0, 0)).toBeNull()
})
