import { limits, type Section } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import type { Replica } from '../../src/replication/group/replica.ts'
import type { InvalidationBarrier } from '../../src/shard/near/invalidation-barrier.ts'
import { HostedShard } from '../../src/shard/hosted-shard.ts'

it('a shard proposes no move step until it has received its initial slots', async () => {
  let awaitsSlots = true
  const enqueued: object[] = []
  const enqueue = (proposal: { readonly requester: { refused(): void } }): void => {
    enqueued.push(proposal)
    proposal.requester.refused()
  }
  const replica = { group: 1, isLeader: true, proposals: { enqueue } } as unknown as Replica<ShardState>
  const host = { hasLevel: () => true, turn: { at: () => {} } } as unknown as ReplicaHost
  const shard = new HostedShard(
    host,
    replica,
    { current: {} as unknown as InvalidationBarrier },
    () => awaitsSlots,
  )
  const section: Section = {
    kind: 'move',
    group: 1,
    step: 'expect',
    move: 7,
    slots: [limits.slots - 1],
    digests: [],
    lastVersion: 0,
    clock: 0,
  }
  expect(await shard.propose(section)).toBe(null)
  expect(enqueued).toEqual([])
  awaitsSlots = false
  expect(await shard.propose(section)).toBe(null)
  expect(enqueued).toHaveLength(1)
})
