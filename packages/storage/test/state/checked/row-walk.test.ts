// Counts the reads that a walk asks of the engine, and the rows that they return. The conformance suite checks the walk's results.
import { expect, test } from 'vitest'
import { RowSnapshot } from '../../../src/state/checked/row-snapshot.ts'
import { walkRows } from '../../../src/state/checked/row-walk.ts'
import { appendChecksum } from '../../../src/state/rows/checksum.ts'
import type { RawRow, RowView } from '../../../src/state/rows/engine.ts'
import { rowKey } from '../../../src/state/rows/key.ts'
import type { ValueFiles } from '../../../src/state/value-files/value-files.ts'

const noFiles = { pinForView: () => null, unpin: () => {} } as unknown as ValueFiles

/** Walks slots with these numbers of rows, none of which matches. */
async function costOf(sizes: readonly number[]): Promise<{ reads: number; rows: number }> {
  const stored = sizes.flatMap((size, slot) =>
    Array.from({ length: size }, (_, at): RawRow => {
      const key = rowKey(1, 1, { kind: 4, slot, key: Uint8Array.of(2, at) })
      return [key, appendChecksum(key, Uint8Array.of(at))]
    }),
  )
  const cost = { reads: 0, rows: 0 }
  let position = 0
  const view: RowView = {
    next: async (rowsMax) => {
      const rows = stored.slice(position, position + rowsMax)
      position += rows.length
      cost.reads += 1
      cost.rows += rows.length
      return rows
    },
    seek: (sought) => {
      while (Buffer.compare(stored[position]?.[0] ?? sought, sought) < 0) position += 1
    },
    close: async () => {},
  }
  const snapshot = new RowSnapshot(view, noFiles, 1, 1, (error) => error as Error)
  const prefix = Uint8Array.of(1)
  const walk = { kind: 4, slots: [...sizes.keys()], key: prefix, prefix, limit: 1_000, bytesMax: 1e6 }
  expect(await walkRows(snapshot, walk)).toEqual({ rows: [], isWhole: true })
  return cost
}

const slotsWith = (rows: number): number[] => Array.from({ length: 256 }, () => rows)

test('a walk reads many slots at once while they have few rows', async () => {
  expect((await costOf(slotsWith(3))).reads).toBeLessThan(6)
})

test('a walk reads only the first rows of a full slot, even after slots with few rows', async () => {
  const sizes = [...slotsWith(1), ...slotsWith(40)]
  expect((await costOf(sizes)).rows).toBeLessThan(20 * 256)
})
