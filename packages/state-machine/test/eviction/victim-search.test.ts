// Which entries a shard evicts (docs/internals/eviction.md).
import { pageKey, PLACEHOLDER_MARK } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { bytesOf, EvictionTestShard } from '../support/eviction-shard.ts'

/** Keys have six bytes, so an entry counts this much. */
const ENTRY = 6 + 9 + 64
const range = (prefix: string, count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, at) => prefix + String(from + at).padStart(6 - prefix.length, '0'))

/** Returns a shard with room for 200 entries, of which the first 20 are `hot`. `memory` applies on top of what eviction keeps. */
function fullShard(memory: number): EvictionTestShard {
  const shard = new EvictionTestShard(memory)
  shard.limitTo(200 * ENTRY)
  for (const name of [...hot, ...range('old', 180)]) shard.set(name)
  shard.replica.checkpoint()
  shard.replica.settle()
  return shard
}

const hot = range('hot', 20)

/** Writes the keys, reading each `reads` times, and returns what was evicted for them. */
function churn(shard: EvictionTestShard, names: readonly string[], reads = 0): string[] {
  return names.flatMap((name, at) => {
    shard.set(name)
    for (let read = 0; read < reads; read++) shard.has(name)
    if (at % 16 === 15) shard.replica.checkpoint()
    return shard.shrink()
  })
}

const hotAmong = (names: readonly string[]): string[] => names.filter((name) => hot.includes(name))

describe.each([
  ['in memory', 1_000_000],
  ['on disk', 0],
])('with the entries %s', (_, memory) => {
  test('new keys that are never read displace only each other, oldest first', () => {
    const shard = fullShard(memory)
    expect(churn(shard, range('new', 300))).toEqual([...range('old', 26, 154), ...range('new', 274)])
  })

  test('keys that are read again and again survive a stream of keys that are read once', () => {
    const shard = fullShard(memory)
    for (let round = 0; round < 10; round++) {
      for (const name of [...hot, ...hot]) shard.has(name)
      const evicted = churn(shard, range('new', 40, 40 * round), 1)
      expect(hotAmong(evicted)).toEqual([])
    }
    expect(range('old', 180).filter((name) => shard.has(name)).length).toBeLessThan(20)
  })

  test('a key that has just been written is not evicted while the clock has other victims', () => {
    const shard = fullShard(memory)
    for (const name of range('new', 200)) {
      const [unread, read] = [`u${name.slice(1)}`, name]
      const evicted = [...churn(shard, [unread]), ...churn(shard, [read], 1)]
      expect(evicted).not.toContain(unread)
    }
  })

  test('a key that returns soon after its eviction skips the small queue', () => {
    const shard = fullShard(memory)
    churn(shard, range('new', 100))
    const [returning = ''] = churn(shard, range('new', 2, 100))
    expect(churn(shard, [returning, ...range('new', 60, 200)])).not.toContain(returning)
  })

  test('a pinned entry, a deleted entry and an outdated version are never chosen', () => {
    const shard = new EvictionTestShard(memory)
    shard.limitTo(ENTRY)
    shard.set('pinned', { evict: false })
    shard.set('deleted')
    shard.set('old')
    shard.replica.checkpoint()
    shard.run({ op: 'del', key: bytesOf('deleted') })
    shard.set('old')
    expect(shard.shrink()).toEqual(['old'])
    expect(shard.choose(9)).toEqual([])
  })

  test('rule 37: the page of a collection is never chosen, neither from the small queue nor by the clock', () => {
    const shard = new EvictionTestShard(memory)
    shard.limitTo(ENTRY)
    shard.set('page', { key: pageKey(7, new Uint8Array(8), 1) })
    expect(shard.choose(9)).toEqual([])
    shard.replica.checkpoint()
    expect(shard.choose(9)).toEqual([])
  })

  test('a search stops when its victims free the requested number of bytes', () => {
    const shard = fullShard(memory)
    shard.limitTo(0)
    expect(shard.choose(99, { bytes: 3 * ENTRY })).toHaveLength(3)
  })
})

test('a new leader evicts the newest keys while it has counted no reads, even if half of them are in use', () => {
  const shard = fullShard(1_000_000)
  shard.replica.state.eviction.beginWarmUp()
  const evicted = [...churn(shard, range('new', 6)), ...churn(shard, range('new', 12, 6), 1)]
  expect(evicted).toEqual(range('old', 18, 160))
})

test('the leader of a cache in which nothing is read evicts the oldest entries', () => {
  const shard = new EvictionTestShard()
  shard.isLeader = true
  shard.limitTo(200 * ENTRY)
  expect(churn(shard, range('key', 300))).toEqual(range('key', 100))
})

test('after a restart, the entries with the highest versions are evicted first', () => {
  const shard = fullShard(1_000_000)
  shard.restart()
  expect(shard.choose(1)).toEqual([])
  shard.replica.settle()
  const evicted = churn(shard, range('new', 15))
  expect(evicted.filter((name) => !range('old', 30, 150).includes(name))).toEqual([])
})

test('filling a placeholder does not count as a use, and neither do the reads that wait for it', () => {
  const shard = fullShard(1_000_000)
  for (const op of ['set', 'transact'] as const) {
    const name = `f${op.slice(0, 2)}`
    shard.set(name, {
      value: { type: 'bytes', bytes: Uint8Array.of(...PLACEHOLDER_MARK, ...new Uint8Array(8)) },
    })
    shard.has(name)
    const set = {
      op: 'set',
      key: bytesOf(name),
      value: { type: 'integer', integer: 1 },
      ttl: 0,
      condition: { type: 'always' },
    } as const
    shard.run(
      op === 'set'
        ? set
        : {
            op,
            key: set.key,
            changes: [set],
          },
    )
    expect(churn(shard, range(op.slice(0, 1), 40))).toContain(name)
  }
})

test('one search of the store finds a whole batch of victims, even with one key in each slot', () => {
  const shard = new EvictionTestShard(0)
  for (const name of range('key', 300)) shard.set(name)
  shard.replica.checkpoint()
  shard.replica.settle()
  expect(shard.replica.findVictims({ bytes: Infinity, count: 256, isUrgent: false })).toHaveLength(256)
})

test('an urgent search of the store takes the least used entries if all have been used', () => {
  const shard = fullShard(0)
  // This empties the small queue.
  shard.limitTo(0)
  shard.limitTo(10_000 * ENTRY)
  for (const name of [...hot, ...hot, ...hot, ...range('old', 180), ...range('old', 180)]) shard.has(name)
  shard.limitTo(ENTRY)
  const request = { bytes: Infinity, count: 10 }
  expect(shard.replica.findVictims({ ...request, isUrgent: false })).toEqual([])
  const names = shard.choose(10, { isUrgent: true })
  expect([names.length, hotAmong(names)]).toEqual([10, []])
})
