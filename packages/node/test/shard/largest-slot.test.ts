import { pinnedDatabases } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import { expect, test } from 'vitest'
import { largestSlotWithoutDatabases } from '../../src/shard/database-quotas.ts'

const database = pinnedDatabases[0]?.slot ?? 0
const other = database + 1

test.each<[string, Record<number, number>, object | null]>([
  ['an empty shard', {}, null],
  ['only a database', { [database]: 100 }, null],
  ['a key beside a larger database', { [database]: 110, [other]: 20 }, { slot: other, bytes: 20 }],
  ['more keys in the slot of a database', { [database]: 130, [other]: 20 }, { slot: database, bytes: 30 }],
])('the largest slot leaves out the bytes of databases: %s', (_, sizes, expected) => {
  const state: Pick<ShardState, 'forEachSlotSize' | 'pinnedBytesIn'> = {
    forEachSlotSize: (visit) => {
      for (const [slot, bytes] of Object.entries(sizes)) visit(Number(slot), bytes)
    },
    pinnedBytesIn: () => 100,
  }
  expect(largestSlotWithoutDatabases(state as ShardState)).toEqual(expected)
})
