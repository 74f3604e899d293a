// The numbers of INCRBYFLOAT.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { parseDecimal, formatDecimal } from '../src/arithmetic.ts'

const read = (text: string): bigint => parseDecimal(Buffer.from(text))

it('a decimal is rounded to 17 places, half away from zero', async () => {
  const digits = fc.stringMatching(/^\d{1,25}$/)
  await fc.assert(
    fc.property(digits, digits, fc.integer({ min: -60, max: 30 }), (whole, part, exponent) => {
      const unit = 10n ** 100n
      const exact = BigInt(whole + part) * 10n ** BigInt(117 - part.length + exponent)
      expect(read(`-${whole}.${part}e${exponent}`)).toBe(-((exact + unit / 2n) / unit))
    }),
  )
})

it('a million decimal places are rounded, and a million integer digits or trailing garbage are refused', () => {
  const digits = '6'.repeat(1_000_000)
  expect(formatDecimal(read(`0.${digits}`))).toBe('0.66666666666666667')
  expect(() => read(digits)).toThrow('NaN or Infinity')
  expect(() => read(`${digits}x`)).toThrow('not a valid float')
})
