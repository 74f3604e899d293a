// What ends a copy: nobody reads it, or a row is damaged, which says of the replica what a scrub would say.
import { VirtualTime } from '@quorate/runtime'
import { DamagedRowError, type ReplicaHead, type StateRow } from '@quorate/storage'
import { expect, it } from 'vitest'
import { ShardCopies } from '../../../src/replication/checkpoint/shard-copies.ts'
import { createShardState } from '@quorate/state-machine'

const all = new Uint8Array(2048).fill(0xff)

/** Copies of a shard whose rows `next` returns. */
function copiesOf(next: () => Promise<readonly StateRow[]>) {
  const time = new VirtualTime()
  const failures: string[] = []
  const replica = {
    generation: 4,
    condition: 'live' as const,
    state: { appliedIndex: 9 },
    failed: (error: Error) => void failures.push(error.message),
  }
  const head: ReplicaHead = {
    group: 1,
    incarnation: 1,
    generation: 4,
    appliedIndex: 9,
    appliedTerm: 1,
    configuration: { voters: [1], learners: [], outgoing: null } as unknown as ReplicaHead['configuration'],
    configurationIndex: 1,
    machine: createShardState(1).freeze().machine,
  }
  const views = { closed: 0 }
  const copies = new ShardCopies({
    storage: {
      lowOnSpace: false,
      store: {
        openSnapshot: () => ({ next, seek: () => {}, close: async () => void (views.closed += 1) }),
      },
    },
    checkpointer: { now: async () => 1, exclusively: (work) => work(), durableHead: () => head },
    replicas: { get: () => ({ replica }) },
    timers: time.timers,
    now: () => time.nowMs,
    event: () => {},
  })
  return { copies, replica, failures, views, time }
}

it.each([
  ['the present state', 4, ['a bad row']],
  ['a state that a snapshot has replaced since', 5, []],
])(
  'a damaged row of %s makes a backup copy fail with REPLICA_STOPPED',
  async (_, generationNow, quarantined) => {
    const { copies, replica, failures, views } = copiesOf(async () => {
      replica.generation = generationNow
      throw new DamagedRowError(1, 'a bad row')
    })
    await expect(copies.open(1, all)).rejects.toMatchObject({ code: 'REPLICA_STOPPED' })
    expect(failures).toEqual(quarantined)
    expect(views.closed).toBe(1)
  },
)

it('a backup copy that is not read is closed after 30 s, and a copy that is being read stays open', async () => {
  const { copies, views, time } = copiesOf(async () => [])
  const [idle, read] = [await copies.open(1, all), await copies.open(1, all)]
  await time.run(20_000)
  await read.next()
  await time.run(15_000)
  await expect(idle.next()).rejects.toMatchObject({ code: 'TIMEOUT' })
  expect(await read.next()).toEqual({ entries: [], isLast: true })
  expect(views.closed).toBe(1)
})
