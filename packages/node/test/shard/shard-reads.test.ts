// Reads whose rows come from the store count only if nothing has changed meanwhile (rule 27).
import { defaultRedisSettings, type Answer, type ErrorCode } from '@quorate/protocol'
import type { ReadStep, ShardState } from '@quorate/state-machine'
import type { StateStore } from '@quorate/storage'
import { expect, it } from 'vitest'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import type { Replica } from '../../src/replication/group/replica.ts'
import { Shard, type ShardDeps } from '../../src/shard/shard.ts'
import type { StateHashes } from '../../src/replication/group/state-hashes.ts'
import { bareNearClients } from '../support/near-clients.ts'
import { noWatches } from '../support/no-watches.ts'

const found: readonly Answer[] = []

/** Makes a state that asks the store once, and then has the answer. */
function stateOf(): Partial<ShardState> {
  const fetch = { type: 'fetch', ticket: {}, rows: [] } as unknown as ReadStep
  return {
    clock: 0,
    appliedIndex: 5,
    beginRead: () => fetch,
    completeRead: () => ({ type: 'answers', answers: found }),
  }
}

/** Makes a confirmed read of a leader that waits for its rows; `arrive` brings them. */
function waitingRead() {
  const arrivals: (() => void)[] = []
  const replica = {
    group: 1,
    generation: 1,
    condition: 'live',
    isLeader: true,
    raft: { currentTerm: 1 },
    state: stateOf(),
    leaderTime: () => 0,
    apply: { flush: () => {} },
    step: () => {},
  }
  const host = {
    redisSettings: () => defaultRedisSettings,
    planEpoch: () => 0,
    now: () => 0,
    turn: { at: (_phase: string, run: () => void) => run() },
    store: {
      getMany: () => new Promise((resolve) => arrivals.push(() => resolve([]))),
    } as unknown as StateStore,
    rounds: { next: 1, wait: () => {}, ended: () => {} },
  }
  const shard = new Shard(
    host as unknown as ReplicaHost,
    replica as unknown as Replica<ShardState>,
    {} as unknown as StateHashes,
    { nearClients: bareNearClients(), watches: noWatches } as ShardDeps,
  )
  const outcome = new Promise<readonly Answer[] | ErrorCode>((resolve) => {
    shard.read({ keys: [Uint8Array.of(1)], answers: resolve, refused: resolve })
  })
  shard.readsConfirmed(1, 5)
  expect(arrivals).toHaveLength(1)
  return { replica, outcome, arrive: () => arrivals[0]?.() }
}

it('a read is answered when its fetched rows arrive', async () => {
  const { outcome, arrive } = waitingRead()
  arrive()
  expect(await outcome).toBe(found)
})

it('a read is refused if a snapshot replaced the state while its rows were fetched (rule 27)', async () => {
  const { replica, outcome, arrive } = waitingRead()
  replica.state = stateOf()
  arrive()
  expect(await outcome).toBe('NOT_LEADER')
})

it('a read is refused if the replica was quarantined while its rows were fetched', async () => {
  const { replica, outcome, arrive } = waitingRead()
  replica.condition = 'condemned'
  arrive()
  expect(await outcome).toBe('REPLICA_STOPPED')
})
