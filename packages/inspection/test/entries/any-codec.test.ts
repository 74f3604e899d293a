import { type CodecName, compressed, resolveCodec } from '@quorate/client'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { anyCodec, commandLineCodec } from '../../src/entries/any-codec.ts'
import { formatValue } from '../../src/entries/entry-text.ts'
import { entryRow, shownValue } from '../../../server/src/dashboard/describe-entry.ts'

/** Values that reach a codec, which safe integers never do. */
const values = fc
  .jsonValue({ maxDepth: 3 })
  .map((value) => JSON.stringify(value))
  .filter((text) => !text.includes('__proto__'))
  .map((text) => JSON.parse(text) as unknown)
  .filter((value) => !Number.isSafeInteger(value))

test.each<CodecName>(['msgpack', 'json'])(
  'the command line decodes any value that the %s codec wrote',
  async (name) => {
    const codec = resolveCodec(name)
    await fc.assert(
      fc.property(values, (value) => {
        expect(anyCodec.decode(codec.encode(value))).toEqual(value)
      }),
    )
  },
)

test('bytes that are neither MessagePack nor JSON are shown as bytes', () => {
  for (const bytes of [Buffer.from('plain text'), Uint8Array.of(0xff, 0xfe, 0xc1), new Uint8Array()])
    expect(anyCodec.decode(bytes)).toEqual(bytes)
})

test.each([
  ['JSON that is nested too deeply', Buffer.from(`${'['.repeat(20_000)}${']'.repeat(20_000)}`)],
  ["msgpackr's undefined", Buffer.from('d40000', 'hex')],
  ['an array that contains itself', Buffer.from('d6690000000191d67000000001', 'hex')],
])('%s cannot be printed, so the command line shows its bytes', (_, bytes) => {
  expect(anyCodec.decode(bytes)).toBe(bytes)
  expect(commandLineCodec.decode(bytes)).toBe(bytes)
})

test("the command line follows msgpackr's references, and a node does not", () => {
  const bytes = Buffer.from('92d669000000019107d67000000001', 'hex')
  expect(commandLineCodec.decode(bytes)).toEqual([[7], [7]])
  expect(anyCodec.decode(bytes)).toBe(bytes)
})

test('the command line prints dates, maps and sets with their contents', () => {
  const value = {
    at: new Date(0),
    by: new Map([[1n, new Set(['a'])]]),
    gone: undefined,
    list: [undefined, -0],
  }
  expect(formatValue(anyCodec.decode(anyCodec.encode(value)))).toBe(
    '{"at":"1970-01-01T00:00:00.000Z","by":[["1",["a"]]],"list":[null,0]}',
  )
})

test('sets that are nested too deeply to print are shown as bytes', () => {
  const bytes = Buffer.from(`${'d46d009201'.repeat(600)}00`, 'hex')
  expect(anyCodec.decode(bytes)).toBe(bytes)
})

test('an instance of a registered class is shown with its name, and the BigInts of stringify as BigInts', () => {
  expect(anyCodec.decode(Buffer.from('d46e0092a54d6f6e657907', 'hex'))).toEqual({
    quorateClass: 'Money',
    value: 7,
  })
  expect(anyCodec.decode(Buffer.from('/*bigint*/["1n"]'))).toEqual([1n])
})

test('the command line shows a compressed value, or its bytes if it is damaged', () => {
  const value = ['a'.repeat(2_000)]
  const bytes = compressed('json').encode(value)
  expect(commandLineCodec.decode(bytes)).toEqual(value)
  expect(commandLineCodec.decode(bytes.subarray(0, 20))).toEqual(bytes.subarray(0, 20))
})

test.each([
  [2_000, { format: 'text', text: 'a'.repeat(2_000), isCut: false }],
  [2 ** 20, null],
])('the dashboard decompresses only an opened value of up to 1 MiB: %i characters', (length, shown) => {
  const value = { type: 'bytes', bytes: compressed().encode('a'.repeat(length)) } as const
  expect(entryRow({ key: Buffer.from('key'), value, version: 1, expiresAt: 0 }, 0).type).toBe('compressed')
  expect(shownValue(value)).toEqual(shown)
})
