// Sorting records lazily must give the same keys as filtering and sorting all of them.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { EntryTable } from '../../src/entries/entry-table.ts'
import { recordsInOrder } from '../../src/reads/records-in-order.ts'

/** Three letters make many keys that are prefixes of each other. */
const nameOf = (number: number): string =>
  number.toString(3).slice(1).replaceAll('0', '\0').replaceAll('2', '\xff')
const bytes = (name: string): Buffer => Buffer.from(name, 'latin1')
const names = (max: number) => fc.nat(max).map(nameOf)

it('recordsInOrder yields exactly the keys of the range, in order, from a table of any size', async () => {
  let longest = 0
  const range = fc.record({ prefix: names(4), after: names(30), last: fc.option(names(300), { freq: 2 }) })
  const property = fc.property(
    fc.nat(4_000),
    fc.nat(9_000),
    range,
    (count, step, { prefix, after, last }) => {
      const all = [...new Set(Array.from({ length: count }, (_, at) => nameOf(3 + ((at * step) % 19_681))))]
      const table = new EntryTable()
      const refs = all.map((name, at) => table.putEntry(bytes(name), Math.imul(at, 0x9e_37_79_b1), null))
      const given = { prefix: bytes(prefix), after: bytes(after), last: last === null ? null : bytes(last) }
      const found = [...recordsInOrder(table.records, refs, given)]
      expect(found.map((ref) => Buffer.from(table.key(ref)).toString('latin1'))).toEqual(
        all.filter((name) => name.startsWith(prefix) && name > after && name <= (last ?? name)).toSorted(),
      )
      longest = Math.max(longest, found.length)
    },
  )
  // The example covers a long range under every seed.
  await fc.assert(property, {
    numRuns: 30,
    examples: [[4_000, 7_919, { prefix: '', after: '', last: null }]],
  })
  expect(longest).toBeGreaterThan(2_000)
})
