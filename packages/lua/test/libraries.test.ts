// Examples and round trips. The harness's run `lua-answers` compares far more cases with redis-server.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { formatDouble } from '../src/c-numbers.ts'
import { errorWith, replyOf } from './support.ts'

it.each<[string, unknown]>([
  ['string.format("%d %%%5s %x", 1798418323000, "a", -1)', '1798418323000 %    a ffffffffffffffff'],
  ['{tonumber("ffffffffff", 16), tonumber("0x") == nil, ("abc"):sub(2, 2^40)}', [2 ** 40 - 1, 1, 'bc']],
  ['redis.sha1hex("")', 'da39a3ee5e6b4b0d3255bfef95601890afd80709'],
  ['{redis.error_reply("bad"), redis.error_reply("MY bad")}', [{ error: 'ERR bad' }, { error: 'MY bad' }]],
  ['math.randomseed(0) or tostring(math.random())', '0.17082803611217'],
  [
    'cjson.encode({1 / 3, "/\\0\\255", {}, nil, cjson.null})',
    '[0.33333333333333,"\\/\\u0000\xff",{},null,null]',
  ],
  ['cjson.encode({[20] = 1})', errorWith('Cannot serialise table: excessively sparse array')],
  ['cjson.decode([["\\ud83d\\ude00"]])', '\xf0\x9f\x98\x80'],
  ['cjson.decode("[1,]")', errorWith('Expected value but found T_ARR_END at character 4')],
  ['cmsgpack.pack({-129, 1.5, {a = 256}})', '\x93\xd1\xff\x7f\xca\x3f\xc0\0\0\x81\xa1a\xcd\x01\0'],
  ['{cmsgpack.unpack_one("\\1\\2\\3", 1)}', [2, 2]],
  ['cmsgpack.unpack("\\219\\255\\255\\255\\255")', errorWith('Missing bytes in input.')],
  ['struct.pack(">!4bis", 1, -2, "x")', '\x01\0\0\0\xff\xff\xff\xfex\0'],
  ['{struct.unpack("Bc0h", "\\2ab\\254\\255")}', ['ab', -2, 6]],
  ['struct.unpack("bc0", "\\255")', errorWith('data string too short')],
  ['{bit.tobit(2^32 + 2.5), bit.rol(2^31, 1), bit.bxor(1, 2, 7), bit.tohex(255, -3)}', [2, 1, 4, '0FF']],
])('the Lua expression %s gives the expected reply', (expression, expected) => {
  expect(replyOf(`return ${expression}`)).toEqual(expected)
})

it('numbers are printed as the C library prints them', async () => {
  const halves = fc.tuple(fc.integer(), fc.nat(30)).map(([integer, places]) => integer / 2 ** places)
  const numbers = fc.oneof(
    fc.double({ noNaN: true }),
    halves,
    fc.integer({ min: -9_999, max: 9_999 }).map((cents) => cents / 100),
  )
  await fc.assert(
    fc.property(numbers, fc.integer({ min: 1, max: 17 }), (value, precision) => {
      const bytes = Buffer.alloc(8)
      bytes.writeDoubleLE(value)
      const script = `return string.format('%.${precision}g', (struct.unpack('d', ARGV[1])))`
      expect(formatDouble(value, precision)).toBe(replyOf(script, { args: [bytes] }))
    }),
    { numRuns: 500 },
  )
})

it('a document is unchanged after a round trip through cjson and cmsgpack', async () => {
  const scalars = fc.oneof(fc.integer(), fc.boolean(), fc.string({ unit: 'binary' }))
  const documents = fc.dictionary(
    fc.string(),
    fc.array(scalars, { minLength: 1, maxLength: 20, size: 'max' }),
  )
  const script = 'return cjson.encode(cmsgpack.unpack(cmsgpack.pack(cjson.decode(ARGV[1]))))'
  await fc.assert(
    fc.property(documents, (document) => {
      const reply = replyOf(script, { args: [Buffer.from(JSON.stringify(document))] }) as string
      expect(JSON.parse(Buffer.from(reply, 'latin1').toString())).toEqual(document)
    }),
  )
})

it('a script can change a JSON document of the largest value size', () => {
  const rows = Array.from({ length: 17_500 }, (_, id) => ({
    id,
    name: `name of ${id}`,
    price: id / 100,
    ok: true,
  }))
  const json = Buffer.from(JSON.stringify(rows))
  expect(json.length).toBeGreaterThan(1_000_000)
  expect(
    replyOf('local t = cjson.decode(ARGV[1]) t[1].id = 10 return #cjson.encode(t)', { args: [json] }),
  ).toBe(json.length + 1)
})

it('cmsgpack.unpack keeps working when the WebAssembly memory grows during the call', () => {
  // Each byte becomes a table, and together they exceed an instance's first memory.
  const packed = Buffer.concat([Buffer.of(0xdc, 0xff, 0xff), Buffer.alloc(0xff_ff, 0x90)])
  const script =
    'local all = {} for i = 1, 4 do all[i] = cmsgpack.unpack(ARGV[1]) end return {#all[4], gcinfo() > 12 * 1024}'
  expect(replyOf(script, { args: [packed] })).toEqual([0xff_ff, 1])
})
