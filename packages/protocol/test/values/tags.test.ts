import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { encodeKey } from '../../src/keys/key.ts'
import { slotOf } from '../../src/keys/slot.ts'
import { decodeTaggedValue, encodeTaggedValue, isTagStateKey, tagStatePrefix } from '../../src/values/tags.ts'

const origin = '0123456789abcdef'
const text = fc.string({ unit: fc.constantFrom('a', '{', '}', '\0', 'é', '😀', '\uFEFF') })
const tagged = fc.record({
  origin: fc.constant(origin),
  moment: fc.maxSafeNat(),
  tags: fc.array(text),
  value: fc.oneof(
    fc.uint8Array().map((bytes) => ({ type: 'bytes' as const, bytes })),
    fc.maxSafeInteger().map((integer) => ({ type: 'integer' as const, integer })),
  ),
})

test('a tagged value survives encoding and decoding, and a truncated header is refused', async () => {
  await fc.assert(
    fc.property(tagged, fc.nat(), (one, cut) => {
      const bytes = encodeTaggedValue(one)
      expect(decodeTaggedValue(bytes)).toEqual(one)
      const header = bytes.length - (one.value.type === 'bytes' ? one.value.bytes.length : 0)
      expect(decodeTaggedValue(bytes.subarray(0, cut % header))).toBeNull()
    }),
  )
})

test('a tagged value and the prefix of tag state keys have the expected stored bytes', () => {
  const value = { type: 'bytes', bytes: Uint8Array.of(7) } as const
  expect(Buffer.from(encodeTaggedValue({ origin, moment: 2, tags: ['a'], value })).toString('hex')).toBe(
    `c171756f72617465207461677301${origin}000000000000004001000100610007`,
  )
  expect(tagStatePrefix('123456789')).toBe('123456789\0tags{31c3}')
})

test('the tag state keys of a scope are recognized as such, and share one slot', async () => {
  const scopes = text.filter((scope) => !scope.includes('{}'))
  await fc.assert(
    fc.property(scopes, text, (scope, tag) => {
      const key = encodeKey(`${tagStatePrefix(scope)}tag/${tag}`)
      expect(isTagStateKey(key)).toBe(true)
      expect(slotOf(key)).toBe(slotOf(encodeKey(`${tagStatePrefix(scope)}head`)))
      expect(isTagStateKey(encodeKey(`${scope}\0tags{${tag}`))).toBe(false)
    }),
  )
})
