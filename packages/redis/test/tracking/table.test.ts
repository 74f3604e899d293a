// The tables of tracked keys and prefixes, compared with plain lists.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { PrefixTable, TrackingTable } from '../../src/tracking/table.ts'

const BYTES_MAX = 20_000
const KEYS = Array.from({ length: 12 }, (_, at) => 'k'.repeat(1 + at ** 4))
const READERS = [1, 2, 3]

const steps = fc.array(
  fc.tuple(
    fc.constantFrom('add', 'add', 'add', 'add', 'delete', 'deleteReader'),
    fc.constantFrom(...KEYS),
    fc.constantFrom(...READERS),
  ),
  { maxLength: 80, size: 'max' },
)

it('a reader stays in the table until it is deleted or reported as evicted, and the table stays within its limits', async () => {
  let evictions = 0
  const property = fc.property(steps, fc.constantFrom(0, 1, 5), (all, keysMax) => {
    const table = new TrackingTable<number>(BYTES_MAX)
    table.keysMax = keysMax
    let model: (readonly [string, number])[] = []
    const remove = (key: string | null, reader: number): void => {
      model = model.filter((pair) => pair[1] !== reader || (key !== null && pair[0] !== key))
    }
    for (const [action, key, reader] of all) {
      remove(action === 'deleteReader' ? null : key, reader)
      if (action === 'add') model.push([key, reader])
      if (action === 'deleteReader') table.deleteReader(reader)
      else table[action](key, reader)
      table.evict((...pair) => ((evictions += 1), remove(...pair)))
      const keys = new Set(model.map(([one]) => one))
      expect([table.keys, table.items]).toEqual([keys.size, model.length])
      expect(model.every((pair) => table.has(...pair))).toBe(true)
      expect(table.keys).toBeLessThanOrEqual(keysMax || Infinity)
      expect(table.bytes).toBeLessThanOrEqual(BYTES_MAX)
      expect(table.bytes).toBeGreaterThanOrEqual([...keys].join('').length)
    }
    for (const reader of READERS) table.deleteReader(reader)
    expect([table.bytes, READERS.filter((reader) => table.hasReader(reader))]).toEqual([0, []])
  })
  await fc.assert(property, { numRuns: 30 })
  expect(evictions).toBeGreaterThan(0)
})

it('a name finds the readers of exactly its prefixes', async () => {
  const word = fc.string({ unit: fc.constantFrom('a', 'b'), maxLength: 3 })
  const property = fc.property(fc.uniqueArray(word), word, (prefixes, name) => {
    const table = new PrefixTable<string>()
    for (const prefix of prefixes) table.add(prefix, prefix)
    for (const prefix of prefixes.splice(0, 1)) table.delete(prefix, prefix)
    expect(new Set(table.readersOf(name))).toEqual(new Set(prefixes.filter((one) => name.startsWith(one))))
    expect(table.size).toBe(prefixes.length)
  })
  await fc.assert(property, { numRuns: 100 })
})
