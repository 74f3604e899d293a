// Collections without a deadline skip the small queue (docs/internals/eviction.md, "Classes").
import {
  COLLECTION_HEADER_BYTES,
  encodeLargeValueHead,
  slotOf,
  writeCollectionHeader,
} from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { makeEntry } from '../../src/entries/entry.ts'
import { bytesOf, type EvictionTestShard } from '../support/eviction-shard.ts'
import { churn, fullShard, hot, hotAmong, range } from '../support/full-shard.ts'
import { commandsEntry, GROUP } from '../support/replica.ts'

const id = new Uint8Array(8)
const head = new Uint8Array(COLLECTION_HEADER_BYTES)
writeCollectionHeader(head, { type: 'set', id, length: 1, pageBytes: 0 })
const value = { type: 'bytes', bytes: head } as const
const key = bytesOf('target')

function restart(shard: EvictionTestShard): void {
  shard.restart()
  shard.replica.settle()
}

/** Lets the slot of the collection arrive from another shard, whose versions are higher. */
function moveIn(shard: EvictionTestShard): void {
  const version = shard.replica.state.lastVersion + 1
  const { low, high } = makeEntry(key, Uint8Array.of(0, ...head), version, 0)
  const slots = [slotOf(key)]
  const move = { kind: 'move', group: GROUP, slots, digests: [], lastVersion: 0, clock: 0 } as const
  const entries = [{ key, version, value, expiresAt: 0, pinned: false }]
  for (const section of [
    { ...move, step: 'freeze', move: 8 },
    { kind: 'purge', group: GROUP, move: 8, slots, keys: [] },
    { ...move, step: 'expect', move: 9 },
    { kind: 'stage', group: GROUP, move: 9, absent: [], entries },
    { ...move, step: 'accept', move: 9, lastVersion: version, digests: [{ count: 1, low, high }] },
  ] as const)
    shard.replica.append(commandsEntry(1_000, section))
}

/** Each leaves a collection without a deadline as the newest entry. A snapshot is loaded in the same way as a restart. */
const routes: Record<string, (shard: EvictionTestShard) => void> = {
  'a set': (shard) => shard.set('target', { value }),
  'a transaction': (shard) => {
    const changes = [{ op: 'set', key, value, ttl: 0, condition: { type: 'always' } }] as const
    const command = { op: 'transact', key, changes } as const
    shard.run(command)
  },
  'the removal of its deadline': (shard) => {
    shard.set('target', { value, ttl: 60_000 })
    shard.run({ op: 'persist', key })
  },
  'a change of leader': (shard) => {
    shard.set('target', { value })
    shard.isLeader = true
    shard.replica.state.eviction.beginWarmUp()
  },
  'a restart': (shard) => {
    shard.set('target', { value })
    restart(shard)
  },
  'a slot move': moveIn,
  'a slot move and a restart': (shard) => {
    moveIn(shard)
    restart(shard)
  },
}

const largeValue = encodeLargeValueHead({ id, length: 1, pageBytes: 0, pageLength: 1, textAt: 0 })
const queued: Record<string, (shard: EvictionTestShard) => void> = {
  'a collection with a deadline': (shard) => shard.set('target', { value, ttl: 60_000 }),
  'a collection that got a deadline before a restart': (shard) => {
    shard.set('target', { value })
    shard.run({ op: 'touch', key, ttl: 60_000 })
    restart(shard)
  },
  'a large value without a deadline': (shard) =>
    shard.set('target', { value: { type: 'bytes', bytes: largeValue } }),
}

describe.each([
  ['in memory', 1_000_000],
  ['on disk', 0],
])('with the entries %s', (_, memory) => {
  test.each(Object.entries(routes))(
    'after %s, an unread collection outlasts unread strings',
    (_name, route) => {
      const shard = fullShard(memory)
      route(shard)
      churn(shard, range('new', 100))
      expect(shard.has('target')).toBe(true)
    },
  )

  test.each(Object.entries(queued))(
    '%s is evicted from the small queue if nobody reads it',
    (_name, route) => {
      const shard = fullShard(memory)
      route(shard)
      expect(churn(shard, range('new', 100))).toContain('target')
    },
  )

  test('new collections outlast older entries, wherever the hand of the clock is', () => {
    const shard = fullShard(memory)
    const sets = range('set', 20)
    for (const name of sets) shard.set(name, { value })
    shard.replica.checkpoint()
    expect(churn(shard, range('new', 80), 1).filter((name) => sets.includes(name))).toEqual([])
  })

  test('a stream of unread collections displaces its own older ones, and no string that is read often', () => {
    const shard = fullShard(memory)
    const evicted = range('set', 600).flatMap((name, at) => {
      if (at % 10 === 0) for (const string of hot) shard.has(string)
      if (at % 16 === 15) shard.replica.checkpoint()
      shard.set(name, { value })
      return shard.shrink()
    })
    expect(hotAmong(evicted)).toEqual([])
    expect(evicted).toEqual(expect.arrayContaining(range('set', 200)))
  })

  test('strings that are read again win the cache back from unread collections', () => {
    const shard = fullShard(memory)
    for (const name of range('set', 200)) shard.set(name, { value })
    shard.shrink()
    const strings = range('new', 150)
    for (let round = 0; round < 8; round++)
      for (const name of strings) if (!shard.has(name)) churn(shard, [name])
    expect(strings.filter((name) => !shard.has(name))).toEqual([])
  })
})
