// Shards that come and go on a node, and the memory that they share.
import { VirtualTime } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import { expect, it } from 'vitest'
import { MemoryBudget } from '../../../src/replication/group/memory-budget.ts'
import { memorySizes } from '../../../src/replication/group/memory-sizes.ts'
import type { HostedReplica } from '../../../src/control/hosting/host-replica.ts'
import { MemoryQuotas } from '../../../src/control/hosting/memory-quotas.ts'
import { VirtualProcess } from '../../support/virtual-process.ts'

const MIB = 2 ** 20

it('idle shards shrink their caches gradually when a shard is added, and get the room back when it is removed', async () => {
  const time = new VirtualTime()
  const { timers } = new VirtualProcess(time)
  const storage = { lowOnSpace: false, sizes: { dirtyBytesMax: 256 * MIB } } as Storage
  const memory = new MemoryBudget(storage, memorySizes(Infinity, 120 * MIB))
  const hosted = new Map<number, HostedReplica>()
  const quotas = new MemoryQuotas({ memory, timers }, hosted)
  let calls = 0
  const host = (group: number, bytes: number): { bytes: number } => {
    const state = {
      bytes,
      shrinkCache: () => {
        const isMore = state.bytes > memory.shardEntryBytes()
        if (isMore) calls += 1
        if (isMore) state.bytes -= MIB
        return isMore
      },
    }
    hosted.set(group, { shard: { state } } as unknown as HostedReplica)
    quotas.changed()
    return state
  }
  const one = host(1, 120 * MIB)
  expect(calls).toBe(0)
  const other = host(2, 0)
  // Only as much as one turn may do.
  expect(calls).toBe(1)
  await time.run(1_000)
  expect([one.bytes, other.bytes]).toEqual([60 * MIB, 0])
  other.bytes = 60 * MIB
  host(3, 0)
  await time.run(1_000)
  expect([one.bytes, other.bytes]).toEqual([40 * MIB, 40 * MIB])
  hosted.delete(3)
  quotas.changed()
  expect(memory.shardEntryBytes()).toBe(60 * MIB)
  host(4, 0)
  quotas.close()
  one.bytes = 100 * MIB
  await time.run(1_000)
  expect(one.bytes).toBe(100 * MIB)
})
