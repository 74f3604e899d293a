// The index of a table by slot, compared with a walk through all of the table.
import { slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { EntryTable } from '../../src/entries/entry-table.ts'
import { RecordsBySlot } from '../../src/reads/records-by-slot.ts'

const keys = Array.from({ length: 8 }, (_, number) => new TextEncoder().encode(`{${number % 3}}${number}`))
const slots = [...new Set(keys.map(slotOf))]

/** Small records, and some with a chunk of their own. */
const sizes = [1, 40, 140_000, 300_000]

const step = fc.record({
  key: fc.nat(keys.length - 1),
  size: fc.constantFrom(null, ...sizes),
  isQueried: fc.boolean(),
})

test('RecordsBySlot finds every record of a slot after any sequence of writes and queries', async () => {
  let largeBeforeSmall = 0
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const table = new EntryTable()
      const bySlot = new RecordsBySlot(table)
      let large = false
      for (const [version, { key: number, size, isQueried }] of steps.entries()) {
        const key = keys[number] ?? new Uint8Array()
        const known = {
          value: new Uint8Array(size ?? 0),
          version,
          deadline: 0,
          pinned: false,
          low: 0,
          high: 0,
        }
        table.putEntry(key, number + 1, size === null ? null : known)
        large ||= (size ?? 0) > 131_072
        if (!isQueried) continue
        if (large) largeBeforeSmall += 1
        for (const slot of slots)
          expect(bySlot.of(slot).toSorted(ascending)).toEqual(
            refsOf(table).filter((ref) => slotOf(table.key(ref)) === slot),
          )
      }
    }),
    { numRuns: 300 },
  )
  expect(largeBeforeSmall).toBeGreaterThan(100)
})

const ascending = (left: number, right: number): number => left - right

function refsOf(table: EntryTable): number[] {
  const refs: number[] = []
  for (let ref = table.next(0); ref !== 0; ref = table.next(ref)) refs.push(ref)
  return refs.toSorted(ascending)
}
