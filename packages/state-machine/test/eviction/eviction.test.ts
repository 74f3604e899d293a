// Applying evictions, and the sizes on which they depend (docs/internals/eviction.md).
import {
  COLLECTION_HEADER_BYTES,
  pageKey,
  type Section,
  slotOf,
  writeCollectionHeader,
} from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { createScrub, ENTRY_OVERHEAD_BYTES } from '../../src/index.ts'
import { bytesOf, EvictionTestShard, textOf } from '../support/eviction-shard.ts'
import { commandsEntry, GROUP, StateTestReplica } from '../support/replica.ts'

describe('evictions', () => {
  test('rule 23: an eviction removes an entry only at the chosen version, so a newer write survives', () => {
    const shard = new EvictionTestShard()
    const key = bytesOf('k')
    const chosen = shard.set('k')
    const newer = shard.set('k')
    expect(shard.evict({ key, version: chosen })).toEqual([])
    expect(shard.has('k')).toBe(true)
    expect(shard.evict({ key, version: newer }, { key, version: newer })).toEqual(['evicted k'])
    expect(shard.has('k')).toBe(false)
  })

  test('an eviction uses the next version, so a later write of the key gets a higher version', () => {
    const shard = new EvictionTestShard()
    const version = shard.set('k')
    shard.evict({ key: bytesOf('k'), version })
    expect(shard.replica.state.removals).toMatchObject([
      { cause: 'evicted', slotEpoch: 4, removedVersion: version, version: version + 1, deadline: 0 },
    ])
    expect(shard.set('k')).toBe(version + 2)
  })

  test('an entry written with evict: false is never evicted, even after touch, persist, incr and a restart', () => {
    const shard = new EvictionTestShard(0)
    const key = bytesOf('k')
    shard.set('k', { evict: false })
    for (const body of [{ op: 'incr', by: 1 }, { op: 'touch', ttl: 9_000 }, { op: 'persist' }] as const) {
      const version = shard.run({ ...body, key })
      shard.replica.checkpoint()
      shard.replica.restart()
      expect(shard.evict({ key, version })).toEqual([])
      expect(shard.replica.state.stats.pinnedBytes).toBe(1 + 9 + 64)
    }
    const version = shard.set('k')
    expect(shard.replica.state.stats.pinnedBytes).toBe(0)
    expect(shard.evict({ key, version })).toEqual(['evicted k'])
  })

  test('an eviction with inDatabases removes the pinned keys of a pinned database, but no other pinned entry', () => {
    const shard = new EvictionTestShard()
    const inDatabase = '\0db16\0{16}k'
    const page = pageKey(slotOf(bytesOf(inDatabase)), new Uint8Array(8), 0)
    const victims = [bytesOf(inDatabase), bytesOf('{16}lock'), page].map((key) => ({
      key,
      version: shard.set('', { key, evict: false }),
    }))
    expect(shard.evict(...victims)).toEqual([])
    shard.replica.append(commandsEntry(1_000, { kind: 'evict', group: GROUP, victims, inDatabases: true }))
    expect(shard.replica.state.removals).toMatchObject([
      { cause: 'evicted', removedVersion: victims[0]?.version },
    ])
  })

  test.each([
    ['list', 0, 1],
    ['stream', 0, 1],
    ['list', 5_000, 0],
    ['hash', 0, 0],
  ] as const)(
    'an evicted %s with a time to live of %i ms counts as %i evicted queues',
    (type, ttl, count) => {
      const shard = new EvictionTestShard()
      const bytes = new Uint8Array(COLLECTION_HEADER_BYTES)
      writeCollectionHeader(bytes, { type, id: new Uint8Array(8), length: 1, pageBytes: 0 })
      shard.evict({ key: bytesOf('k'), version: shard.set('k', { value: { type: 'bytes', bytes }, ttl }) })
      expect(shard.replica.state.counts).toMatchObject({ evictions: 1, queueEvictions: count })
    },
  )

  test('an eviction of 1,000 keys in slots that are not served removes nothing', () => {
    const replica = new StateTestReplica(0)
    const victims = Array.from({ length: 1_000 }, (_, at) => ({ key: bytesOf(`k${at}`), version: at + 1 }))
    replica.append(commandsEntry(1_000, { kind: 'evict', group: GROUP, victims }))
    expect(replica.state.removals).toEqual([])
  })

  test.each(['gone', 'arriving'] as const)(
    'entries in slots that are %s are neither chosen for eviction nor evicted',
    (state) => {
      const shard = new EvictionTestShard()
      const versions = ['a', 'b', 'c'].map((name) => shard.set(name))
      shard.restate(state)
      const unserved = { keys: 0, bytes: 0, unservedBytes: 3 * (1 + 9 + 64) }
      expect(shard.replica.state.stats).toMatchObject(unserved)
      expect(shard.choose(9, { isUrgent: true })).toEqual([])
      const victims = ['a', 'b', 'c'].map((name, at) => ({ key: bytesOf(name), version: versions[at] ?? 0 }))
      expect(shard.evict(...victims)).toEqual([])
      expect(shard.replica.state.stats).toMatchObject(unserved)
      shard.replica.settle()
      expect(shard.replica.state.cache.holdsAll).toBe(true)
      expect(shard.choose(9)).toEqual([])
    },
  )

  test('entries in a leaving slot can be evicted, because the shard serves the slot until the freeze', () => {
    const shard = new EvictionTestShard()
    const version = shard.set('k')
    shard.restate('leaving')
    expect(shard.choose(9, { isUrgent: true })).toEqual(['k'])
    expect(shard.evict({ key: bytesOf('k'), version })).toEqual(['evicted k'])
  })

  test('a sweep still removes its full limit if an eviction in the same log entry takes the first expired keys', () => {
    const shard = new EvictionTestShard(0)
    const versions = ['a', 'b', 'c', 'd', 'e'].map((name) => shard.set(name, { ttl: 10 }))
    shard.replica.checkpoint()
    shard.replica.restart()
    const victims = ['a', 'b'].map((name, at) => ({ key: bytesOf(name), version: versions[at] ?? 0 }))
    const sweep: Section = { kind: 'sweep', group: GROUP, limit: 2 }
    shard.replica.append(commandsEntry(2_000, { kind: 'evict', group: GROUP, victims }, sweep))
    const gone = shard.replica.state.removals.map(({ cause, key }) => `${cause} ${textOf(key)}`)
    expect(gone).toEqual(['evicted a', 'evicted b', 'expired c', 'expired d'])
  })
})

describe('the byte count of a shard', () => {
  test('the byte count equals the size of the current entries after overwrites, deletions, evictions and expiry', () => {
    const shard = new EvictionTestShard()
    const bytes = (...lengths: readonly number[]): void => {
      const expected = lengths.reduce((sum, length) => sum + 1 + 1 + length + ENTRY_OVERHEAD_BYTES, 0)
      expect(shard.replica.state.stats).toMatchObject({ keys: lengths.length, bytes: expected })
    }
    const value = (length: number) => ({ value: { type: 'bytes', bytes: new Uint8Array(length) } as const })
    shard.set('a', value(100))
    shard.set('b', { ...value(10), ttl: 50 })
    bytes(100, 10)
    shard.set('a', value(300))
    bytes(300, 10)
    shard.replica.checkpoint()
    const version = shard.set('a', value(5))
    shard.set('c', value(0))
    bytes(5, 10, 0)
    shard.run({ op: 'del', key: bytesOf('c') })
    shard.run({ op: 'del', key: bytesOf('c') })
    bytes(5, 10)
    shard.evict({ key: bytesOf('a'), version })
    bytes(10)
    shard.replica.append(commandsEntry(2_000, { kind: 'sweep', group: GROUP, limit: 9 }))
    bytes()
  })
})

describe('rows of pinned entries', () => {
  test('a scrub accepts the rows of pinned entries, and detects an entry that has lost its pin', () => {
    const shard = new EvictionTestShard()
    shard.set('a', { evict: false })
    shard.set('b')
    shard.replica.checkpoint()
    const rows = shard.replica.storedRows.toSorted(
      (left, right) =>
        left.kind - right.kind || left.slot - right.slot || Buffer.compare(left.key, right.key),
    )
    const scrub = (changed: typeof rows): string | null => {
      const scrubbing = createScrub(GROUP, shard.replica.storedMachine)
      return scrubbing.rows(changed) ?? scrubbing.finish()
    }
    expect(scrub(rows)).toBeNull()
    const unpinned = rows.map((row) =>
      row.kind === 4 && row.value[0] === 2 ? { ...row, value: Uint8Array.of(1, ...row.value.slice(1)) } : row,
    )
    expect(scrub(unpinned)).toMatch(/pinned/)
  })
})
