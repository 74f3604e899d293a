import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { SortedStrings } from '../../src/deadlines/sorted-strings.ts'

const texts = fc.array(
  fc.string({ unit: fc.constantFrom('\0', 'a', '\xff'), minLength: 1, maxLength: 60, size: 'medium' }),
)

test('a set of sorted strings holds exactly the strings that were greater than all before them', async () => {
  await fc.assert(
    fc.property(texts, texts, (ascending, others) => {
      const set = new SortedStrings()
      const model: string[] = []
      for (const text of [...ascending.toSorted(), ...others]) {
        const isGreatest = model.every((earlier) => earlier < text)
        expect(set.append(text)).toBe(isGreatest)
        if (isGreatest) model.push(text)
      }
      for (const text of [...ascending, ...others].flatMap((each) => [each, each.slice(0, -1), `${each}\0`]))
        expect(set.has(text)).toBe(model.includes(text))
      expect([...set.bytes()].map((bytes) => String.fromCharCode(...bytes))).toEqual(model)
    }),
    { numRuns: runsOf(100) },
  )
})
