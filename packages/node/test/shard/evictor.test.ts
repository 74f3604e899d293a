// The evictor on the leader of a bounded shard: what it admits, and how it looks for something to evict.
import type { ShardState } from '@quorate/state-machine'
import { defaultRedisSettings, type Victim } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { EVICT_RETRY_MS, EVICT_IDLE_MS } from '../../src/shard/evictor.ts'
import { ShardEviction } from '../../src/shard/shard-eviction.ts'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import type { Replica } from '../../src/replication/group/replica.ts'
import { type Body, BoundedShard, BYTES_MAX } from '../support/bounded-shard.ts'

const set = (key: number, pins = false): Body => ({ op: 'set', key, length: pins ? 200 : 300, pins })

/** Writes new keys until one is refused. Returns how many were admitted. */
function fill(shard: BoundedShard): number {
  const { refused } = shard
  let written = 0
  for (; shard.refused === refused && written < 100; written += 1) shard.write([set(written)])
  return written - 1
}

it("admitted writes count against a shard's limit before they are applied", () => {
  const shard = new BoundedShard()
  const admitted = fill(shard)
  expect(admitted).toBeGreaterThan(8)
  shard.propose()
  shard.apply()
  expect(shard.state.stats.keys).toBe(admitted)
  expect(shard.state.stats.bytes).toBeLessThanOrEqual(BYTES_MAX * 1.25)
  expect(shard.state.stats.bytes).toBeGreaterThan(BYTES_MAX)
})

it('pinned entries are admitted only up to a tenth of the limit, including writes that are not applied yet', () => {
  const shard = new BoundedShard()
  shard.write([set(1, true)])
  shard.write([set(2, true)])
  expect(shard.refused).toBe(1)
  shard.write([set(2)])
  shard.propose()
  shard.apply()
  expect(shard.state.stats).toMatchObject({ keys: 2, pinnedBytes: 2 + 201 + 64 })
  shard.write([set(2, true)])
  expect(shard.refused).toBe(2)
})

it('existing pinned entries can grow only up to a fifth of the limit, a cap that other entries do not have', () => {
  const shard = new BoundedShard()
  const replace = (key: number, length: number): void => {
    shard.write([{ op: 'replace', key, length }])
    shard.propose()
    shard.apply()
  }
  shard.write([set(1, true), { op: 'incr', key: 2 }])
  shard.propose()
  shard.apply()
  replace(1, 300)
  expect([shard.refused, shard.state.stats.pinnedBytes]).toEqual([0, 2 + 301 + 64])
  replace(1, 900)
  expect(shard.refused).toBe(1)
  const plain = new BoundedShard()
  for (const key of [1, 2]) plain.write([{ op: 'replace', key, length: 1_500 }])
  expect(plain.refused).toBe(0)
})

it.each([
  ['at once', false],
  ['one by one', true],
])(
  'locks that are requested %s may use a twentieth of the limit beyond the other pinned entries',
  (_, waits) => {
    const shard = new BoundedShard()
    shard.bytesMax = 200_000
    const commit = (): void => {
      shard.propose()
      shard.apply()
    }
    for (let key = 0; shard.refused === 0; key += 1) shard.write([set(key, true)])
    commit()
    shard.write([{ op: 'replace', key: 0, length: 19_000 }])
    commit()
    const before = shard.state.stats.pinnedBytes
    expect(before).toBeGreaterThan(30_000)
    for (let name = 0; name < 50; name += 1) {
      shard.lock(name)
      if (waits) commit()
    }
    commit()
    expect(shard.state.stats.pinnedBytes - before).toBeGreaterThan(8_000)
    expect(shard.state.stats.pinnedBytes - before).toBeLessThanOrEqual(10_000)
  },
)

it('a new leader admits no write until it has applied its inherited log entries, whose sizes it does not know', () => {
  const shard = new BoundedShard()
  fill(shard)
  shard.propose()
  shard.lead(1)
  const { refused } = shard
  shard.write([set(99)])
  expect(shard.refused).toBe(refused + 1)
  shard.apply()
  expect(shard.state.stats.bytes).toBeLessThanOrEqual(BYTES_MAX * 1.25)
})

it('the evictor polls again at once while the eviction hand has more entries to check, and rarely afterwards', async () => {
  const delays: number[] = []
  const due: (() => void)[] = []
  // The hand has to lower every counter first, a few thousand in each search.
  const given: (readonly Victim[] | null)[] = Array.from({ length: 5_000 }, () => [])
  const state = {
    stats: { bytes: 2 * BYTES_MAX, pinnedBytes: 0, keys: 10, slots: 1 },
    appliedIndex: 0,
    eviction: {
      begin: () => ({ type: 'victims', victims: given.shift() ?? null }),
      setUsage: () => {},
      beginWarmUp: () => {},
    },
  }
  const raft = { servesReads: true, lastIndex: 0 }
  const replica = { group: 1, condition: 'live', isLeader: true, raft, state }
  const host = {
    redisSettings: () => defaultRedisSettings,
    planEpoch: () => 0,
    map: { bytesMax: BYTES_MAX },
    settings: { shardBytesMin: BYTES_MAX },
    memory: { admission: 'open' },
    hasLevel: () => true,
    now: () => 0,
    timers: {
      after: (delayMs: number, run: () => void) => {
        delays.push(delayMs)
        due.push(run)
        return { cancel: () => {} }
      },
    },
  }
  const deps = {
    host: host as unknown as ReplicaHost,
    replica: replica as unknown as Replica<ShardState>,
    barriers: { current: null },
    sweeper: { flush: () => false },
    garbage: () => ({ garbageBytes: () => 0, pinnedGarbageBytes: () => 0, replyBytes: () => 0 }),
  }
  new ShardEviction(deps, () => 0).roleChanged()
  while (given.length > 0) {
    for (let turn = 0; turn < 5; turn += 1) await Promise.resolve()
    due.shift()?.()
  }
  expect(Math.max(...delays)).toBe(EVICT_RETRY_MS)
  for (let poll = 0; poll < 4; poll += 1) {
    for (let turn = 0; turn < 5; turn += 1) await Promise.resolve()
    due.shift()?.()
  }
  expect(delays.slice(-2)).toEqual([EVICT_IDLE_MS, EVICT_IDLE_MS])
})

it('a shard that has grown beyond its limit still accepts writes when the limit is lowered again', () => {
  const sets = (from: number, count: number): Body[] =>
    Array.from({ length: count }, (_, at) => set(from + at))
  const grow: Record<string, (shard: BoundedShard, bodies: readonly Body[]) => void> = {
    'without a limit': (shard, bodies) => {
      shard.bytesMax = 0
      for (const body of bodies) {
        shard.write([body])
        shard.propose()
        shard.apply()
      }
    },
    'under another leader': (shard, bodies) => {
      shard.follow(bodies)
      shard.lead(0)
    },
  }
  for (const [how, growMore] of Object.entries(grow)) {
    const shard = new BoundedShard()
    shard.bytesMax = 0
    for (const body of sets(0, 30)) shard.write([body])
    shard.propose()
    shard.apply()
    shard.bytesMax = BYTES_MAX
    shard.write([set(31)])
    growMore(shard, sets(100, 100))
    shard.bytesMax = BYTES_MAX
    shard.write([set(32)])
    expect(shard.refused, how).toBe(0)
  }
})
