// The part of the cluster's limit of bytes that a shard has.
import { limits } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import { byteLimitOf } from '../../src/shard/byte-limit.ts'

const MIB = 1_048_576

function limitOf(slots: number, bytesMax = 160 * MIB): number {
  const host = {
    map: { bytesMax },
    settings: { shardBytesMin: limits.shardBytesMin },
  }
  return byteLimitOf(host as ReplicaHost, { stats: { slots } } as ShardState)
}

it("a shard's byte limit is proportional to its slots, but at least shardBytesMin", () => {
  expect(limitOf(16_384)).toBe(160 * MIB)
  expect(limitOf(8_192)).toBe(80 * MIB)
  expect(limitOf(0)).toBe(limits.shardBytesMin)
})

it('a shard has no byte limit if the cluster has no limit', () => {
  expect(limitOf(100, 0)).toBe(0)
})
