// The part of the cluster's limit of bytes that a shard has.
import { limits } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import { byteLimitOf } from '../../src/shard/byte-limit.ts'

const MIB = 1_048_576

function limitOf(slots: number, mayMove: boolean, bytesMax = 160 * MIB): number {
  const host = {
    map: { bytesMax, shardBytesMax: bytesMax / 4 },
    settings: { shardBytesMin: limits.shardBytesMin },
    slotsMayMove: () => mayMove,
  }
  return byteLimitOf(host as ReplicaHost, { stats: { slots } } as ShardState)
}

it('all shards have the same byte limit while slots cannot move, however many slots each owns', () => {
  expect([0, 4_095, 4_096, 16_384].map((slots) => limitOf(slots, false))).toEqual(Array(4).fill(40 * MIB))
})

it("once slots may move, a shard's byte limit is proportional to its slots, but at least shardBytesMin", () => {
  expect(limitOf(16_384, true)).toBe(160 * MIB)
  expect(limitOf(8_192, true)).toBe(80 * MIB)
  expect(limitOf(0, true)).toBe(limits.shardBytesMin)
})

it('a shard has no byte limit if the cluster has no limit', () => {
  expect([limitOf(100, true, 0), limitOf(100, false, 0)]).toEqual([0, 0])
})
