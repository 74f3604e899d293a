// Values that texts are kept as, and the keys that a pattern means.
import * as fc from 'fast-check'
import { resolveCodec } from '@quorate/client'
import { bufferOf, markBuffers } from '@quorate/protocol'
import { decodeStored, redisStringOf, storedValueOf, toRedisString } from '@quorate/redis-commands'
import { expect, it } from 'vitest'
import { redisCodec } from '../../src/keyspace/codec.ts'
import { matcherOf } from '../../src/keyspace/glob.ts'
import { replyOfStored } from '../../src/keyspace/values.ts'
import { encodeReply } from '../../src/protocol/reply.ts'

const valueOf = (text: Buffer): unknown => decodeStored(storedValueOf(text))

it('any Redis string comes back with the same bytes', async () => {
  const text = fc.oneof(
    fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes)),
    fc.string({ unit: 'binary' }).map((one) => Buffer.from(one)),
    fc.stringMatching(/^[-+0]?[0-9]{0,18}(\.0)?$/).map((one) => Buffer.from(one)),
  )
  await fc.assert(fc.property(text, (one) => toRedisString(valueOf(one)).equals(one)))
})

it('storedValueOf encodes a Redis string to the same bytes as the codec does', () => {
  for (const length of [0, 1, 31, 32, 255, 256, 65_535, 65_536])
    for (const fill of ['x', 'é', '\uFEFF', 0xff]) {
      const text = Buffer.alloc(length, fill)
      const stored = storedValueOf(text)
      const encoded = Buffer.from(redisCodec.encode(valueOf(text)))
      expect(stored.type === 'bytes' && encoded.equals(stored.bytes), `${length} of ${fill}`).toBe(true)
    }
  expect(storedValueOf(Buffer.from('-5'))).toEqual({ type: 'integer', integer: -5 })
})

it('replyOfStored decodes any stored bytes to the same Redis string as the codec does', async () => {
  const text = fc.oneof(
    fc.uint8Array({ maxLength: 40 }),
    fc.string({ unit: 'binary' }).map((one) => Buffer.from(one)),
    fc
      .tuple(
        fc.constantFrom(9, 10, 31, 32, 99, 100, 255, 256, 65_535, 65_536),
        fc.constantFrom('x', '\uFEFF', 0xff),
      )
      .map(([length, fill]) => Buffer.alloc(length, fill)),
  )
  const headers = (length: number) => [
    [],
    [0xa0 + length],
    ...[0xd9, 0xc4].flatMap((type) => [
      [type, length],
      [type + 1, length >> 8, length],
      [type + 2, 0, length >> 16, length >> 8, length],
    ]),
  ]
  const property = fc.property(text, fc.constantFrom(0, 0, 1, -1), (body, wrongBy) => {
    for (const header of headers(body.length + wrongBy)) {
      const bytes = new Uint8Array(Buffer.concat([Buffer.from(header), body]))
      const shown = toRedisString(redisCodec.decode(bytes)).toString('latin1')
      const reply = encodeReply(replyOfStored({ type: 'bytes', bytes }), 2)
      expect(reply.toString('latin1')).toBe(`$${shown.length}\r\n${shown}\r\n`)
    }
  })
  await fc.assert(property, { numRuns: 300 })
})

it.each([
  ['5', 5],
  ['-0', '-0'],
  ['05', '05'],
  ['9007199254740991', Number.MAX_SAFE_INTEGER],
  ['9007199254740993', '9007199254740993'],
  ['é', 'é'],
  ['\uFEFFx', '\uFEFFx'],
])('the Redis string %j is read by Quorate clients as %j', (text, value) => {
  expect(valueOf(Buffer.from(text))).toBe(value)
})

it('binary strings stay bytes, and other Quorate values are shown to Redis clients as JSON', () => {
  expect(valueOf(Buffer.from([0xff]))).toEqual(Buffer.of(0xff))
  expect([0.5, true, null, { a: [1] }].map((value) => toRedisString(value).toString())).toEqual([
    '0.5',
    'true',
    'null',
    '{"a":[1]}',
  ])
})

const shownFor = (bytes: Buffer): Buffer => redisStringOf({ type: 'bytes', bytes })

it.each<[string, (bytes: (length: number) => Uint8Array) => unknown]>([
  ['2 bytes', (bytes) => bytes(2)],
  ['65,536 bytes', (bytes) => bytes(65_536)],
  ['bytes within an object', (bytes) => ({ picture: bytes(2) })],
])('the mark of Buffers does not change what a Redis client reads of %s', (_, make) => {
  const packed = resolveCodec('msgpack').encode(make((length) => Buffer.alloc(length, 254)))
  expect(shownFor(bufferOf(markBuffers(packed))).equals(shownFor(bufferOf(packed)))).toBe(true)
})

it('a plain Uint8Array beside a Buffer is shown like that Buffer', () => {
  const [buffer, array] = JSON.parse(String(toRedisString([Buffer.of(1), Uint8Array.of(1)]))) as unknown[]
  expect(array).toEqual(buffer)
})

it("a value with msgpackr's references is shown as its bytes, and Quorate clients still decode it", () => {
  const bytes = Buffer.from('92d669000000019107d67000000001', 'hex')
  expect(shownFor(bytes).equals(bytes)).toBe(true)
  expect(resolveCodec('msgpack').decode(bytes)).toEqual([[7], [7]])
})

it.each(['d47240', 'd5724000'])(
  "msgpackr's records (%s) are shown as JSON, unless their field names are over 64 times as long as the value",
  (header) => {
    const name = 'n'.repeat(255)
    const next = header.length === 6 ? '4001' : '400001'
    const recordsOf = (count: number): Buffer =>
      Buffer.concat([
        Buffer.of(0xdc, count >> 8, count),
        Buffer.from(`${header}91d9ff${'6e'.repeat(255)}01${next.repeat(count - 1)}`, 'hex'),
      ])
    const json = JSON.stringify(Array.from({ length: 100 }, () => ({ [name]: 1 })))
    expect(String(shownFor(recordsOf(100)))).toBe(json)
    const many = recordsOf(400)
    expect(shownFor(many).equals(many)).toBe(true)
  },
)

it.each([
  ['*', ['', 'a', 'a\nb'], []],
  ['h?llo', ['hello', 'h\nllo'], ['hllo', 'heello']],
  ['h[ae]llo*', ['hallo', 'hello you'], ['hillo']],
  ['h[^e]llo', ['hallo', 'h^llo'], ['hello']],
  ['h[b-a]llo', ['hallo', 'hbllo'], ['hcllo']],
  ['a\\*\\[.$', ['a*[.$'], ['ab[.$', 'a*[x$']],
  ['[a\\]]', ['a', ']'], ['\\']],
  ['x[', [], ['x', 'x[']],
  // Redis reads `_-]` as a range, so its set takes in the rest of the pattern (docs/guide/from-redis.md, "Differences").
  ['[a-z_-]:1', ['a:1', '_:1', '-:1'], ['a', ']', '^:1']],
  ['[-a-z_]:1', ['a:1', '_:1', '-:1'], ['a', ']', '^:1']],
])('the glob pattern %j matches exactly the expected keys', (pattern, matched, others) => {
  const matches = matcherOf(Buffer.from(pattern))
  expect([...matched, ...others].filter((key) => matches(Buffer.from(key)))).toEqual(matched)
})

it('a pattern with many stars is matched quickly, and an oversized pattern is refused', () => {
  const matches = matcherOf(Buffer.from(`${'a*'.repeat(200)}b`))
  const key = Buffer.alloc(1_024, 'a')
  expect(matches(key)).toBe(false)
  expect(matches(Buffer.concat([key, Buffer.from('b')]))).toBe(true)
  expect(() => matcherOf(Buffer.alloc(20_000, 'a'))).toThrow('16384 bytes')
  expect(() => matcherOf(Buffer.from(`*${'a'.repeat(8_000)}b`))(Buffer.alloc(16_384, 'a'))).toThrow(
    '16777216 steps',
  )
})

it('dates, maps and sets are shown with their contents, and keep their bytes when they are written again', () => {
  const stored = Buffer.from(
    redisCodec.encode({
      at: new Date(0),
      by: new Map([[1n, new Set(['a'])]]),
      gone: undefined,
      list: [undefined, -0],
    }),
  )
  const value = redisCodec.decode(stored)
  expect(toRedisString(value).toString()).toBe(
    '{"at":"1970-01-01T00:00:00.000Z","by":[["1",["a"]]],"list":[null,0]}',
  )
  expect([...redisCodec.encode(value)]).toEqual([...stored])
})

it('an instance of a registered class is shown with its name, and keeps its bytes when it is written again', () => {
  const stored = Buffer.from('d46e0092a54d6f6e657907', 'hex')
  const value = redisCodec.decode(stored)
  expect(shownFor(stored).toString()).toBe('{"quorateClass":"Money","value":7}')
  expect([...redisCodec.encode(value)]).toEqual([...stored])
})
