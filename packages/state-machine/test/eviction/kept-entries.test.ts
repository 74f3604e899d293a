// Kept entries are evicted last (docs/internals/eviction.md, "Classes").
import { COLLECTION_HEADER_BYTES, pinnedDatabases, slotOf, writeCollectionHeader } from '@quorate/protocol'
import { describe, expect, test, vi } from 'vitest'
import { bytesOf, EvictionTestShard } from '../support/eviction-shard.ts'
import { churn, ENTRY, fullShard, range } from '../support/full-shard.ts'
import { commandsEntry, GROUP } from '../support/replica.ts'

function headOf(pageBytes: number) {
  const bytes = new Uint8Array(COLLECTION_HEADER_BYTES)
  writeCollectionHeader(bytes, { type: 'list', id: new Uint8Array(8), length: 1, pageBytes })
  return { type: 'bytes', bytes } as const
}

const limit = { op: 'limit', max: 3, windowMs: 60_000, cost: 1 } as const
const writers: Record<string, (shard: EvictionTestShard, name: string) => void> = {
  'an entry of the class kept': (shard, name) => shard.set(name, { entryClass: 'kept', ttl: 60_000 }),
  'a rate limit': (shard, name) => shard.run({ ...limit, key: bytesOf(name) }),
  'a collection without a deadline': (shard, name) => shard.set(name, { value: headOf(0) }),
}

describe.each([
  ['in memory', 1_000_000],
  ['on disk', 0],
])('with the entries %s', (_, memory) => {
  describe.each(Object.entries(writers))('%s', (_name, write) => {
    const names = range('kept', 20)
    function lostOf(sparesKept: boolean, restarts: boolean): string[] {
      const shard = Object.assign(fullShard(memory), { sparesKept })
      for (const name of names) write(shard, name)
      if (restarts) shard.restart()
      shard.replica.checkpoint()
      shard.replica.settle()
      return churn(shard, range('n', 1_200), 2).filter((name) => names.includes(name))
    }

    test.each([false, true])(
      'outlasts six times the limit in keys that are read (restart: %s)',
      (restarts) => {
        expect(lostOf(true, restarts)).toEqual([])
      },
    )

    test('is evicted like any other entry if the host spares none', () => {
      expect(lostOf(false, false).length).toBeGreaterThan(15)
    })
  })

  test('beyond half of the limit, kept entries compete until they hold half', () => {
    const shard = Object.assign(new EvictionTestShard(memory), { sparesKept: true })
    shard.limitTo(200 * ENTRY)
    for (const name of range('k', 400)) {
      shard.set(name, { entryClass: 'kept' })
      shard.shrink()
    }
    expect(shard.replica.state.eviction.keptBytes).toBe(200 * ENTRY)
    churn(shard, range('n', 1_200), 2)
    expect(shard.replica.state.eviction.keptBytes).toBe(100 * ENTRY)
  })

  test('one batch takes no more kept entries than it may', () => {
    const shard = new EvictionTestShard(memory)
    shard.limitTo(200 * ENTRY)
    for (const name of range('k', 200)) shard.set(name, { entryClass: 'kept' })
    shard.replica.checkpoint()
    shard.replica.settle()
    for (const isUrgent of [false, true])
      expect(shard.choose(50, { keptBytesMax: 3 * ENTRY, isUrgent })).toHaveLength(3)
  })
})

test('a collection counts with its pages, and only while it has no deadline', () => {
  const shard = new EvictionTestShard()
  const key = bytesOf('jobs')
  const sizes = [
    () => shard.set('jobs', { value: headOf(5_000) }),
    () => shard.run({ op: 'touch', key, ttl: 60_000 }),
    () => shard.run({ op: 'persist', key }),
    () => shard.set('jobs'),
  ].map((step) => (step(), shard.replica.state.eviction.keptBytes))
  const size = 4 + 1 + COLLECTION_HEADER_BYTES + 64 + 5_000
  expect(sizes).toEqual([size, 0, size, 0])
})

test('while a shard loads, kept entries in its first slots are spared', () => {
  const shard = new EvictionTestShard()
  const limitBytes = 6_000 * ENTRY
  const tag = range('t', 20_000).find((name) => slotOf(bytesOf(name)) < 3)
  for (const name of range('k', 1_500)) shard.set(`{${tag}}${name}`, { entryClass: 'kept' })
  for (const name of range('n', 4_500)) shard.set(name)
  shard.limitTo(limitBytes)
  shard.restart()
  shard.replica.loadPage()
  const { cache, eviction } = shard.replica.state
  const victims = shard.choose(100, { isUrgent: true, keptBytesMax: eviction.keptBytes - limitBytes / 2 })
  expect([cache.needsLoad, victims.length, victims.filter((name) => name.startsWith('{'))]).toEqual([
    true,
    100,
    [],
  ])
})

test('the kept entries of a slot count only while the shard serves it', () => {
  const shard = new EvictionTestShard()
  for (const name of ['kept00', 'kept01']) shard.set(name, { entryClass: 'kept' })
  const move = {
    kind: 'move',
    group: GROUP,
    move: 8,
    slots: [slotOf(bytesOf('kept00'))],
    digests: [],
    lastVersion: 0,
    clock: 0,
  } as const
  const sizes = (['freeze', 'thaw'] as const).map((step) => {
    shard.replica.append(commandsEntry(1_000, { ...move, step }))
    return shard.replica.state.eviction.keptBytes
  })
  expect(sizes).toEqual([ENTRY, 2 * ENTRY])
})

test("a database's hand hears of a key that a set has made plain", () => {
  const shard = new EvictionTestShard()
  const [database] = pinnedDatabases
  const name = `${Buffer.from(database.prefix).toString()}claim`
  shard.set(name, { entryClass: 'kept', evict: false })
  const rules = { database, policy: 'allkeys-lru', lockPrefixes: [], isTracked: () => false } as const
  const heard = vi.spyOn(shard.replica.state.eviction.handOf(rules), 'addCandidate')
  const calls = (['kept', undefined, undefined] as const).map((entryClass) => {
    shard.set(name, { entryClass, evict: false })
    return heard.mock.calls.length
  })
  expect(calls).toEqual([0, 1, 1])
})
