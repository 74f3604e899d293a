import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { compressValue, decompressValue, isCompressedValue } from '../../src/values/compressed.ts'
import { STORED_VALUE_BYTES_MAX } from '../../src/values/large-value.ts'

const MARK = Buffer.from('\u00c1quorate brot', 'latin1')
const text = (length: number): Buffer => Buffer.alloc(length, 'a row, ')
const noise = (outputLength: number): Buffer => createHash('shake128', { outputLength }).digest()

function withLength(stored: Uint8Array, length: number): Buffer {
  const copy = Buffer.from(stored)
  copy.writeUInt32LE(length, MARK.length)
  return copy
}

test('any bytes come back, even if they look compressed, and only those can grow', async () => {
  const length = fc.nat(3_000)
  const part = fc.oneof(
    length.map(text),
    length.map(noise),
    fc.constantFrom(MARK, compressValue(text(2_000))),
  )
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 3 }), (parts) => {
      const bytes = Buffer.concat(parts)
      const stored = compressValue(bytes)
      expect(bytes.equals(decompressValue(stored))).toBe(true)
      expect(stored.length <= bytes.length || isCompressedValue(bytes)).toBe(true)
    }),
  )
})

test('the stored form stays readable', () => {
  expect(
    text(1_024).equals(
      decompressValue(
        Buffer.from(
          'c171756f726174652062726f74000400008bff010080aaaaaaeaff7425b8d3f5c2871303f085e1002e7ea54a35830dc61c3b6a582f796c03',
          'hex',
        ),
      ),
    ),
  ).toBe(true)
})

test.each([
  ['text of 1,023 bytes', false, text(1_023)],
  ['text of 1,024 bytes', true, text(1_024)],
  ['random bytes', false, noise(20_000)],
  ['bytes whose sample looks random', false, Buffer.alloc(20_000, noise(5_003))],
  ['bytes that shrink by less than an eighth', false, noise(20_000).map((byte) => byte % 160)],
  ['text after random bytes', true, Buffer.concat([noise(10_000), text(10_000)])],
  ['small numbers of four bytes', true, new Uint8Array(Uint32Array.from(noise(4_096)).buffer)],
])('%s: compressed is %s', (_, isCompressed, bytes) => {
  expect(compressValue(bytes) !== bytes).toBe(isCompressed)
})

test('writers and readers have the same limit', () => {
  const over = Buffer.alloc(STORED_VALUE_BYTES_MAX + 1)
  const stored = compressValue(over.subarray(1))
  expect([isCompressedValue(stored), decompressValue(stored).length]).toEqual([true, STORED_VALUE_BYTES_MAX])
  expect(() => decompressValue(withLength(stored, over.length))).toThrow('at most 16842752 bytes')
  expect(compressValue(over) === over).toBe(true)
  over.set(MARK)
  expect(() => compressValue(over)).toThrow('at most 16842752 bytes')
})

test('a value that is cut or has a wrong length is refused, and decompression stops at that length', () => {
  const stored = compressValue(text(100_000))
  for (let end = MARK.length; end < stored.length; end += 1)
    expect(() => decompressValue(stored.subarray(0, end))).toThrow(/bounds|unexpected end/)
  expect(() => decompressValue(withLength(stored, 100_001))).toThrow('100000 bytes instead of 100001')
  expect(() => decompressValue(withLength(stored, 2_000))).toThrow('larger than 2000 bytes')
  expect(() => decompressValue(withLength(stored, 0))).toThrow('out of range')
})

test.each([1_536, 20_000])(
  '%i bytes come back in a buffer of their own, as without compression',
  (length) => {
    expect(decompressValue(compressValue(text(length))).buffer.byteLength).toBe(length)
  },
)
