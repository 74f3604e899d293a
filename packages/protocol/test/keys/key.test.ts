import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { assertKey, borrowKey, encodeKey, QuorateError } from '../../src/index.ts'
import { comparable } from '../support/comparable.ts'

/** Any code point that is no half of a surrogate pair. */
const codePoint = fc.oneof(fc.nat(0x7f), fc.nat(0xd7ff), fc.integer({ min: 0xe000, max: 0x10ffff }))

const invalid = expect.objectContaining({ code: 'KEY_INVALID', outcome: 'not-done' })

function thrownBy(run: () => unknown): unknown {
  try {
    run()
  } catch (error) {
    return error
  }
  return undefined
}

test('a string key is encoded as UTF-8', async () => {
  const strings = fc
    .array(codePoint, { minLength: 1, maxLength: 200 })
    .map((points) => String.fromCodePoint(...points))
  const property = fc.property(strings, (text) => {
    expect(comparable(encodeKey(text))).toBe(comparable(new TextEncoder().encode(text)))
  })
  await fc.assert(property)
  expect(Buffer.from(encodeKey('__proto__')).toString()).toBe('__proto__')
})

test('the bytes from borrowKey are valid only until its next call, but the bytes from encodeKey stay valid', () => {
  const own = encodeKey('first')
  const lent = borrowKey('first')
  expect(comparable(lent)).toBe(comparable(own))
  borrowKey('other')
  expect(Buffer.from(lent).toString()).toBe('other')
  expect(Buffer.from(own).toString()).toBe('first')
})

test.each([
  ['empty', ''],
  ['a lone high surrogate', 'a\ud800'],
  ['a lone low surrogate', '\udc00b'],
  ['a surrogate pair in the wrong order', '\udc00\ud800'],
  ['16,385 bytes', 'x'.repeat(16_385)],
  ['16,386 bytes in 8,193 characters', 'é'.repeat(8_193)],
])('a key that is %s is refused', (_, text) => {
  expect(thrownBy(() => encodeKey(text))).toBeInstanceOf(QuorateError)
  expect(thrownBy(() => encodeKey(text))).toEqual(invalid)
})

test('keys of 1 and of 16,384 bytes are valid', () => {
  expect(encodeKey('x')).toHaveLength(1)
  expect(encodeKey('é'.repeat(8_192))).toHaveLength(16_384)
  expect(encodeKey('\u{fffd}')).toHaveLength(3)
})

test('a binary key must have 1 to 16,384 bytes', () => {
  expect(thrownBy(() => assertKey(new Uint8Array(0)))).toEqual(invalid)
  expect(thrownBy(() => assertKey(new Uint8Array(16_385)))).toEqual(invalid)
  expect(thrownBy(() => assertKey(new Uint8Array(16_384)))).toBeUndefined()
})

test.each([
  ['\0db1\0', 5],
  ['\0db15\0', 6],
  ['\0db31\0{31}', 10],
  ['\0db31\0', 0],
  ['\0db32\0', 0],
])('the prefix %j adds %i bytes to the limit of a key', (prefix, bytes) => {
  expect(encodeKey(prefix.padEnd(16_384 + bytes, 'k'))).toHaveLength(16_384 + bytes)
  expect(thrownBy(() => encodeKey(prefix.padEnd(16_385 + bytes, 'k')))).toEqual(invalid)
})
