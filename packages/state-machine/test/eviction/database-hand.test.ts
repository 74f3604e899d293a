// The hand of a database under volatile-lru, which lists the keys with a deadline while they are rare.
import { pinnedDatabases, type StagedEntry } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { keyName } from '../../src/entries/key-name.ts'
import { DatabaseHand } from '../../src/eviction/database-hand.ts'
import { VictimBatch } from '../../src/eviction/victim-batch.ts'

const [database = expect.unreachable()] = pinnedDatabases

function createDatabase() {
  const entries = new Map<string, StagedEntry>()
  let version = 0
  const hand = new DatabaseHand(
    { database, policy: 'volatile-lru', lockPrefixes: [], isTracked: () => false },
    { countCandidates: () => entries.size, age: () => 0 },
  )
  const put = (name: string, expiresAt: number): void => {
    const key = Buffer.concat([database.prefix, Buffer.from(name)])
    const value = { type: 'integer', integer: 1 } as const
    entries.set(keyName(key), { key, value, version: (version += 1), expiresAt, pinned: true })
    if (expiresAt !== 0) hand.addCandidate(key)
  }
  const evictUntilExhausted = (): void => {
    for (let round = 0; round < 100 && !hand.isExhausted; round += 1) {
      const batch = new VictimBatch({ bytes: Infinity, count: 1_000, isUrgent: true })
      const keys = hand.nextKeys()
      if (keys === null) {
        const after = keyName(hand.nextPage(batch.request).after)
        const names = [...entries.keys()].filter((name) => name > after).toSorted()
        hand.examine(
          { entries: names.flatMap((name) => entries.get(name) ?? []), next: null },
          batch,
          version,
        )
      } else hand.examineKeys(keys, (key) => entries.get(keyName(key)) ?? null, batch, version)
      for (const { key } of batch.victims) entries.delete(keyName(key))
    }
  }
  return { entries, hand, put, evictUntilExhausted }
}

test.each([
  ['fit into its list', 1_500, true],
  ['overflow its list', 2_500, false],
])('the hand evicts all new keys with a deadline if they %s', (_, count, isListed) => {
  const { entries, hand, put, evictUntilExhausted } = createDatabase()
  for (let at = 0; at < 50; at += 1) put(`${at}`, 0)
  evictUntilExhausted()
  for (let at = 0; at < count; at += 1) put(`${at}-`.padEnd(1_000, 'x'), 1)
  expect([hand.isExhausted, hand.nextKeys() !== null]).toEqual([false, isListed])
  evictUntilExhausted()
  expect([hand.isExhausted, entries.size]).toEqual([true, 50])
})

test('a stopped hand no longer lists the new keys of its database', () => {
  const { hand, put, evictUntilExhausted } = createDatabase()
  for (let at = 0; at < 50; at += 1) put(`${at}`, 0)
  evictUntilExhausted()
  expect(hand.nextKeys()).toEqual([])
  hand.stop()
  put('new', 1)
  expect(hand.nextKeys()).toBeNull()
})
