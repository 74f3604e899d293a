import { type CodecName, resolveCodec } from '@quorate/client'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { anyCodec } from '../src/any-codec.ts'

/** Values that reach a codec, which safe integers never do. */
const values = fc
  .jsonValue({ maxDepth: 3 })
  .map((value) => JSON.stringify(value))
  .filter((text) => !text.includes('__proto__'))
  .map((text) => JSON.parse(text) as unknown)
  .filter((value) => !Number.isSafeInteger(value))

test.each<CodecName>(['msgpack', 'json'])('what was written with %s is shown as it was', (name) => {
  const codec = resolveCodec(name)
  fc.assert(
    fc.property(values, (value) => {
      expect(anyCodec.decode(codec.encode(value))).toEqual(value)
    }),
  )
})

test('bytes that are neither are shown as bytes', () => {
  for (const bytes of [Buffer.from('plain text'), Uint8Array.of(0xff, 0xfe, 0xc1), new Uint8Array()])
    expect(anyCodec.decode(bytes)).toEqual(bytes)
})

test.each([
  ['JSON that is nested too deeply', Buffer.from(`${'['.repeat(20_000)}${']'.repeat(20_000)}`)],
  ["msgpackr's undefined", Buffer.from('d40000', 'hex')],
  ['an array that contains itself', Buffer.from('d6690000000191d67000000001', 'hex')],
])('%s cannot be printed, and is shown as bytes', (_, bytes) => {
  expect(anyCodec.decode(bytes)).toBe(bytes)
})
