// A result waits in a connection's queue while later writes are applied, so it must not share memory with its record.
import { encodeValue, type Value } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { EntryTable } from '../../src/entries/entry-table.ts'
import { makeEntry } from '../../src/entries/entry.ts'
import { resultOfRecord } from '../../src/reads/read-result.ts'

it.each([1, 2, 3, 4])(
  'a read result stays intact when its record is overwritten, for any value length and a key of %i bytes',
  (keyBytes) => {
    const table = new EntryTable()
    const key = new Uint8Array(keyBytes)
    // The longest comes first, so that each of the others overwrites the record in place.
    const values: Value[] = Array.from({ length: 301 }, (_, at) => ({
      type: 'bytes',
      bytes: new Uint8Array(300 - at).map((_zero, byte) => at + 7 * byte),
    }))
    values.push({ type: 'integer', integer: -5 })
    const results = values.map((value, at) =>
      resultOfRecord(table.records, table.putEntry(key, 1, makeEntry(key, encodeValue(value), at + 1, at))),
    )
    expect(resultOfRecord(table.records, table.putEntry(key, 1, null))).toEqual({ type: 'absent' })
    expect(results).toEqual(
      values.map((value, at) => ({ type: 'entry', version: at + 1, value, expiresAt: at })),
    )
  },
)
