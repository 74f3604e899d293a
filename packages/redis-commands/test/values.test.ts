import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { parseInteger } from '../src/values.ts'

it('a string is parsed as an integer if and only if it is the canonical form of a safe integer', async () => {
  const nearLimit = fc.bigInt(2n ** 53n - 20n, 2n ** 53n + 20n)
  const texts = fc.oneof(
    fc.string({ unit: fc.constantFrom(...'-0019+ ./:e'.split('')), maxLength: 4 }),
    fc.oneof(fc.bigInt(), fc.maxSafeInteger(), nearLimit).map(String),
    nearLimit.map((integer) => `-${integer}`),
  )
  const property = fc.property(texts, (text) => {
    const isInteger = Number.isSafeInteger(Number(text)) && String(Number(text)) === text
    expect(parseInteger(Buffer.from(text))).toBe(isInteger ? Number(text) : null)
  })
  await fc.assert(property, { numRuns: 2_000, examples: [[''], ['-'], ['0'], ['-0'], ['01']] })
})
