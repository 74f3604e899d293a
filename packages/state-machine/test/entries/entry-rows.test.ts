import assert from 'node:assert/strict'
import { slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { frozenEntryRows, SORTED_KEY_BYTES_MAX, SORTED_ROWS_MAX } from '../../src/entries/entry-rows.ts'
import { EntryTable } from '../../src/entries/entry-table.ts'
import { keyHash } from '../../src/entries/key-hash.ts'

const LONG_KEYS_MAX = SORTED_KEY_BYTES_MAX / 1024

test.each([
  { keys: 0, keyBytes: 8, runs: 0 },
  { keys: SORTED_ROWS_MAX, keyBytes: 8, runs: 1 },
  { keys: SORTED_ROWS_MAX + 1, keyBytes: 8, runs: 2 },
  { keys: LONG_KEYS_MAX, keyBytes: 1024, runs: 1 },
  { keys: 2 * LONG_KEYS_MAX + 1, keyBytes: 1024, runs: 3 },
])('$keys keys of $keyBytes bytes get one row each, in $runs sorted runs', ({ keys, keyBytes, runs }) => {
  const table = new EntryTable()
  const expected = new Map<string, number | undefined>()
  for (let id = 0; id < keys; id++) {
    const key = Buffer.from(String(id).padStart(keyBytes, '0'))
    const hash = keyHash({ low: 1, high: 2 }, key, 0, key.length)
    const entry = { value: new Uint8Array(40 + (id % 7)), version: id + 1, deadline: 0, pinned: false }
    // The value does not fit into the deletion's record, which is therefore superseded.
    table.putEntry(key, hash, null)
    if (id % 5 > 0) table.putEntry(key, hash, entry)
    expected.set(String(key), id % 5 > 0 ? entry.value.length : undefined)
  }
  const rows = [...frozenEntryRows(table)]
  expect(rows.length).toBe(keys)
  assert.deepEqual(new Map(rows.map(({ key, tail }) => [String(Buffer.from(key)), tail?.length])), expected)
  expect(rows.every(({ key, slot }) => slot === slotOf(key))).toBe(true)
  expect(rows.filter(({ slot }, at) => slot < (rows[at - 1]?.slot ?? Infinity)).length).toBe(runs)
})
