// Looking up the keys of a log entry together gives the same records as a map, and changes nothing.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { makeEntry } from '../../src/entries/entry.ts'
import { EntryTable } from '../../src/entries/entry-table.ts'
import { LookedUpKeys } from '../../src/entries/looked-up-keys.ts'
import { SlotTable } from '../../src/slots/slot-table.ts'

/** Key number `id` starts at offset `id`, and has 1 to 7 bytes. */
const payload = Uint8Array.from({ length: 64 }, (_, at) => at)
const keyOf = (id: number) => payload.subarray(id, id + 1 + (id % 7))
const slotOf = (id: number) => id * 300
const someId = fc.nat(50)
const somePut = fc.record({ id: someId, size: fc.constantFrom(1, 2, 9, 129, 1_000, 140_000) })
const someLogEntry = fc.array(fc.array(someId, { minLength: 1, maxLength: 20 }), { maxLength: 3 })

test("lookUp finds each key's own record and slot, despite colliding hashes, several sections and reused arrays", async () => {
  await fc.assert(
    fc.property(
      fc.array(somePut, { size: 'max', maxLength: 40 }),
      fc.array(someLogEntry, { maxLength: 3 }),
      fc.constantFrom(1, 3, 64),
      (puts, logEntries, distinctHashes) => {
        const hashOf = (id: number) => Math.imul(id % distinctHashes, 0x9e37_79b1)
        const [table, slots, keys] = [new EntryTable(), new SlotTable(), new LookedUpKeys()]
        slots.bootstrap(new Uint8Array(2_048).fill(0x01), 1)
        const refs = new Map<number, number>()
        for (const { id, size } of puts) {
          refs.set(
            id,
            table.putEntry(keyOf(id), hashOf(id), makeEntry(keyOf(id), new Uint8Array(size), 1, 0)),
          )
          if (slots.isServed(slotOf(id))) slots.replace(slotOf(id), 1, size, id, id, 0)
        }
        const totals = () => puts.map(({ id }) => slots.contentOf(slotOf(id)))
        const before = totals()
        for (const sections of logEntries) {
          keys.clear()
          for (const section of sections) {
            keys.reserve(section.length)
            for (const id of section) keys.add(id, keyOf(id).length, hashOf(id), slotOf(id))
          }
          keys.lookUp(payload, table, slots)
          expect(
            Array.from({ length: keys.count }, (_, at) => [
              keys.ref(at, table),
              keys.hash(at),
              keys.slot(at),
            ]),
          ).toEqual(sections.flat().map((id) => [refs.get(id) ?? 0, hashOf(id), slotOf(id)]))
          expect(keys.ref(0, new EntryTable())).toBe(0)
        }
        expect(totals()).toEqual(before)
      },
    ),
    { numRuns: runsOf(100) },
  )
})
