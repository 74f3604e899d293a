// The hand of a database under volatile-lru: the order of its victims, and its list of the keys with a deadline while they are rare.
import { pinnedDatabases, type StagedEntry } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { keyName } from '../../src/entries/key-name.ts'
import { DatabaseHand } from '../../src/eviction/database-hand.ts'
import { VictimBatch } from '../../src/eviction/victim-batch.ts'

const [database = expect.unreachable()] = pinnedDatabases

const anyBatch = new VictimBatch({ bytes: Infinity, count: 1, isUrgent: true })

function createDatabase() {
  const entries = new Map<string, StagedEntry>()
  let version = 0
  const hand = new DatabaseHand(
    { database, policy: 'volatile-lru', lockPrefixes: [], isTracked: () => false },
    { countCandidates: () => entries.size, age: () => 0 },
  )
  const put = (name: string, expiresAt: number, entryClass?: 'kept'): void => {
    const key = Buffer.concat([database.prefix, Buffer.from(name)])
    const value = { type: 'integer', integer: 1 } as const
    entries.set(keyName(key), { key, value, version: (version += 1), expiresAt, pinned: true, entryClass })
    if (expiresAt !== 0) hand.addCandidate(key)
  }
  const evict = (count: number, keptBytesMax = Infinity): void => {
    const batch = new VictimBatch({ bytes: Infinity, count, isUrgent: true, keptBytesMax })
    const keys = hand.nextKeys(batch)
    if (keys === null) {
      const after = keyName(hand.nextPage(batch.request).after)
      const names = [...entries.keys()].filter((name) => name > after).toSorted()
      hand.examine({ entries: names.flatMap((name) => entries.get(name) ?? []), next: null }, batch, version)
    } else hand.examineKeys(keys, (key) => entries.get(keyName(key)) ?? null, batch, version)
    for (const { key } of batch.victims) entries.delete(keyName(key))
  }
  const evictUntilExhausted = (): void => {
    for (let round = 0; round < 100 && !hand.isExhausted; round += 1) evict(1_000)
  }
  return { entries, hand, put, evict, evictUntilExhausted }
}

test.each([
  ['fit into its list', 1_500, true],
  ['overflow its list', 2_500, false],
])('the hand evicts all new keys with a deadline if they %s', (_, count, isListed) => {
  const { entries, hand, put, evictUntilExhausted } = createDatabase()
  for (let at = 0; at < 50; at += 1) put(`${at}`, 0)
  evictUntilExhausted()
  for (let at = 0; at < count; at += 1) put(`${at}-`.padEnd(1_000, 'x'), 1)
  expect([hand.isExhausted, hand.nextKeys(anyBatch) !== null]).toEqual([false, isListed])
  evictUntilExhausted()
  expect([hand.isExhausted, entries.size]).toEqual([true, 50])
})

test('a stopped hand no longer lists the new keys of its database', () => {
  const { hand, put, evictUntilExhausted } = createDatabase()
  for (let at = 0; at < 50; at += 1) put(`${at}`, 0)
  evictUntilExhausted()
  expect(hand.nextKeys(anyBatch)).toEqual([])
  hand.stop()
  put('new', 1)
  expect(hand.nextKeys(anyBatch)).toBeNull()
})

test('the hand reaches old keys although new keys keep arriving ahead of it in key order', () => {
  const { entries, put, evict } = createDatabase()
  const SIZE = 100
  for (let at = 0; at < 40; at += 1) put(`old:${at}`, 1)
  for (let at = 0; at < 4 * SIZE; at += 1) {
    put(`new:${String(at).padStart(4, '0')}`, 1)
    while (entries.size > SIZE) evict(1)
  }
  expect([...entries.keys()].filter((name) => name.includes('old:'))).toEqual([])
})

test('an urgent search evicts recent keys after it has spared 65,536, and the next usual search spares them again', () => {
  const { entries, hand, put } = createDatabase()
  // The first revolution would skip keys.
  hand.examine({ entries: [], next: null }, new VictimBatch({ bytes: 1, count: 1, isUrgent: false }), 0)
  for (let at = 0; at < 70_000; at += 1) put(`${at}`, 1)
  const all = [...entries.values()]
  const victimsAmong = (page: StagedEntry[], isUrgent: boolean): number => {
    const batch = new VictimBatch({ bytes: Infinity, count: 10, isUrgent })
    hand.examine({ entries: page, next: { slot: database.slot, after: page[page.length - 1].key } }, batch, 0)
    return batch.victims.length
  }
  expect([
    victimsAmong(all.slice(0, 65_536), true),
    victimsAmong(all.slice(65_536, 66_000), true),
    victimsAmong(all.slice(66_000), false),
  ]).toEqual([0, 10, 0])
})

test('the hand lists the few keys beside many kept ones, and takes kept keys only when no other is left', () => {
  const { entries, hand, put, evict } = createDatabase()
  const sparing = new VictimBatch({ bytes: Infinity, count: 1, isUrgent: true, keptBytesMax: 0 })
  for (let at = 0; at < 1_000; at += 1) put(`claim${at}`, 1, 'kept')
  for (let at = 0; at < 10; at += 1) put(`page${at}`, 1)
  evict(1_000, 0)
  expect(hand.nextKeys(sparing)?.length).toBeLessThanOrEqual(10)
  for (let round = 0; round < 100 && entries.size > 1_000; round += 1) evict(1, 0)
  expect([...entries.values()].map(({ entryClass }) => entryClass)).toEqual(Array(1_000).fill('kept'))
  for (let round = 0; round < 100 && entries.size === 1_000; round += 1) evict(1, 0)
  expect([hand.isExhausted, entries.size]).toEqual([false, 999])
  hand.rest()
  put('page', 1)
  for (let round = 0; round < 100 && entries.size > 999; round += 1) evict(1, 0)
  expect([...entries.values()].every(({ entryClass }) => entryClass === 'kept')).toBe(true)
})
