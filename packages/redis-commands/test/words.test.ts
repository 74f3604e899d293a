import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { lowerCaseOf, upperCaseOf } from '../src/words.ts'

test('a word is converted as its bytes say, whatever words came before it', async () => {
  // Few letters and short lengths make words repeat, begin with each other and share a hash.
  const word = fc.array(fc.constantFrom(0, 1, 0x20, 0x41, 0x42, 0x61, 0x60, 0xdf), { maxLength: 24 })
  const property = fc.property(fc.array(word, { minLength: 50 }), (words) => {
    for (const bytes of [...words, ...words].map((codes) => Buffer.from(codes))) {
      const text = bytes.toString('latin1')
      expect([lowerCaseOf(bytes), upperCaseOf(bytes)]).toEqual([text.toLowerCase(), text.toUpperCase()])
    }
  })
  await fc.assert(property, { numRuns: 30 })
})
