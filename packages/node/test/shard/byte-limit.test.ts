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

it('is the same for all shards while slots cannot move, whatever each owns', () => {
  expect([0, 4_095, 4_096, 16_384].map((slots) => limitOf(slots, false))).toEqual(Array(4).fill(40 * MIB))
})

it('follows the slots that a shard owns once they may move, and leaves room for the largest section', () => {
  expect(limitOf(16_384, true)).toBe(160 * MIB)
  expect(limitOf(8_192, true)).toBe(80 * MIB)
  expect(limitOf(0, true)).toBe(limits.shardBytesMin)
})

it('is none in a cluster without a limit', () => {
  expect([limitOf(100, true, 0), limitOf(100, false, 0)]).toEqual([0, 0])
})
