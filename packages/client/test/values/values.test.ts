// A value comes back equal, or is refused before it is sent.
import { parse } from 'node:querystring'
import { STORED_VALUE_BYTES_MAX, resultsByKey } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { QuorateError, connect } from '../../src/index.ts'
import { type CodecName, decodeUserValue, encodeUserValue, resolveCodec } from '../../src/values/value.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'
import { createScripted, ending } from '../support/scripted.ts'

const roundTrip = (value: unknown, name: CodecName): unknown => {
  const codec = resolveCodec(name)
  const { type, ...rest } = encodeUserValue(value, codec)
  // The bytes are copied, as they come out of a frame.
  const sent =
    'bytes' in rest
      ? { type: 'bytes' as const, bytes: new Uint8Array(rest.bytes) }
      : { type: 'integer' as const, ...rest }
  expect(sent.type).toBe(type)
  return decodeUserValue(sent, codec)
}

const codeOf = (value: unknown, name: CodecName): string => {
  try {
    encodeUserValue(value, resolveCodec(name))
    return 'accepted'
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    expect(error.outcome).toBe('not-done')
    return error.code
  }
}

const cyclic: Record<string, unknown> = {}
cyclic['self'] = { cyclic }
const sparse: unknown[] = []
sparse[2] = 1
const deep = (depth: number): unknown => (depth === 0 ? 1 : [deep(depth - 1)])

test.each(['msgpack', 'json'] as const)(
  'the %s codec accepts objects without a prototype as plain data',
  (codec) => {
    const result = Object.assign(Object.create(null) as object, { user: parse('name=Ada&constructor=x') })
    const groups = /(?<year>\d+)/.exec('1815')?.groups
    expect(roundTrip([result, groups], codec)).toStrictEqual([
      { user: { name: 'Ada', constructor: 'x' } },
      { year: '1815' },
    ])
  },
)

describe('refused values', () => {
  const nowhere: readonly (readonly [string, unknown])[] = [
    ['undefined', undefined],
    ['a function', () => 1],
    ['a symbol', Symbol('s')],
    ['a symbol key', { [Symbol('s')]: 1 }],
    ['a RegExp', /x/],
    ['an Error', new Error('x')],
    [
      'a class instance',
      new (class Point {
        readonly x = 1
      })(),
    ],
    [
      'an instance of a class that extends null',
      Object.create(
        class extends null {
          readonly x = 1
        }.prototype,
      ),
    ],
    ['a cycle', cyclic],
    ['a sparse array', sparse],
    ['an array with properties', Object.assign([1], { extra: 2 })],
    ['an own __proto__ key', JSON.parse('{"__proto__": 1}')],
    ['a lone surrogate', 'a\ud800b'],
    ['a lone surrogate in a key', { 'a\udc00': 1 }],
    ['a hidden property', Object.defineProperty({}, 'hidden', { value: 1 })],
    ['a Float64Array', new Float64Array(2)],
    ['an ArrayBuffer', new ArrayBuffer(2)],
    ['a boxed number', new Number(5)],
    ['a BigInt of more than 64 bits', 2n ** 64n],
    ['nesting deeper than 100', deep(101)],
    ['a subclass of Array', new (class Points extends Array<number> {})()],
  ]
  test.each(nowhere)('the msgpack and json codecs refuse %s', (_name, value) => {
    expect([codeOf(value, 'msgpack'), codeOf(value, 'json')]).toEqual(['VALUE_INVALID', 'VALUE_INVALID'])
  })

  test.each([
    ['NaN', Number.NaN],
    ['Infinity', Number.POSITIVE_INFINITY],
    ['bytes', Uint8Array.of(1)],
    ['a BigInt', 5n],
  ] as const)('the json codec refuses %s, which the msgpack codec accepts', (_name, value) => {
    expect([codeOf([value], 'msgpack'), codeOf([value], 'json')]).toEqual(['accepted', 'VALUE_INVALID'])
    expect(roundTrip([value], 'msgpack')).toStrictEqual([value])
  })

  test.each([
    ['text', 'x'],
    ['an object', {}],
    ['a fraction', 1.5],
    ['-0', -0],
    ['null', null],
  ] as const)('the raw codec refuses %s', (_name, value) => {
    expect(codeOf(value, 'raw')).toBe('VALUE_INVALID')
  })

  test('the error for a refused value names the path inside the value', () => {
    expect(() => encodeUserValue({ user: { tags: ['a', undefined] } }, resolveCodec('json'))).toThrow(
      'cannot store undefined at value.user.tags[1]: it would not be read back unchanged',
    )
  })

  test('a value above 16 MiB fails with VALUE_TOO_LARGE, even if only shared references make it large', () => {
    expect(codeOf(new Uint8Array(STORED_VALUE_BYTES_MAX), 'raw')).toBe('accepted')
    expect(codeOf(new Uint8Array(STORED_VALUE_BYTES_MAX + 1), 'raw')).toBe('VALUE_TOO_LARGE')
    expect(codeOf('x'.repeat(STORED_VALUE_BYTES_MAX), 'msgpack')).toBe('VALUE_TOO_LARGE')
    let shared: unknown = 0
    for (let level = 0; level < 8; level += 1) shared = Array.from({ length: 1_000 }).fill(shared)
    expect(codeOf(shared, 'msgpack')).toBe('VALUE_TOO_LARGE')
  })

  test('an operation with an invalid key or value ends as not-done, and sends nothing', async () => {
    const scripted = await createScripted()
    const { cache, cluster } = scripted
    expect(await ending(cache.set('key', undefined))).toEqual({ code: 'VALUE_INVALID', outcome: 'not-done' })
    expect(await ending(cache.set('', 1))).toEqual({ code: 'KEY_INVALID', outcome: 'not-done' })
    expect(await ending(cache.get('x'.repeat(16_385)))).toEqual({ code: 'KEY_INVALID', outcome: 'not-done' })
    expect(await ending(cache.get(new Uint8Array(0)))).toEqual({ code: 'KEY_INVALID', outcome: 'not-done' })
    expect(await ending(cache.get('\ud800'))).toEqual({ code: 'KEY_INVALID', outcome: 'not-done' })
    expect(await ending(cache.getMany(['a', '']))).toEqual({ code: 'KEY_INVALID', outcome: 'not-done' })
    expect(await ending(cache.incr('key', 0.5))).toEqual({ code: 'ARGUMENT_INVALID', outcome: 'not-done' })
    expect(await ending(cache.set('key', 1, { ifVersion: 0 }))).toEqual({
      code: 'ARGUMENT_INVALID',
      outcome: 'not-done',
    })
    expect(await ending(cache.set('key', 1, { ifAbsent: true, ifPresent: true }))).toEqual({
      code: 'ARGUMENT_INVALID',
      outcome: 'not-done',
    })
    await cluster.time.run(100)
    expect(scripted.cluster.received).toEqual([])
  })
})

test('a custom codec that throws or returns no bytes fails only that key, with VALUE_INVALID', async () => {
  const codec = {
    encode: (value: unknown): Uint8Array => {
      if (value === 'wrong') throw new TypeError('mine')
      return value === 'text' ? ('text' as unknown as Uint8Array) : new Uint8Array(1)
    },
    decode: () => 'right',
  }
  const { cache, cluster } = await createScripted({ codec })
  const entries = new Map(['right', 'wrong', 'text'].map((value) => [value, value]))
  const results = await cluster.time.until(resultsByKey(cache.setMany(entries)))
  expect(results.get('right')).toMatchObject({ applied: true })
  expect(results.get('wrong')).toMatchObject({ code: 'VALUE_INVALID', cause: new TypeError('mine') })
  expect(results.get('text')).toMatchObject({ code: 'VALUE_INVALID', outcome: 'not-done' })
})

describe('round trips', () => {
  const plain = fc.letrec<{ value: unknown }>((tie) => ({
    value: fc.oneof(
      { depthSize: 'small', withCrossShrink: true },
      fc.constant(null),
      fc.boolean(),
      fc.integer(),
      fc.maxSafeInteger(),
      fc.double({ noNaN: true, noDefaultInfinity: true }).filter((number) => !Object.is(number, -0)),
      fc.string({ unit: 'grapheme' }),
      fc.array(tie('value'), { maxLength: 5 }),
      fc.dictionary(
        fc.string({ unit: 'grapheme' }).filter((key) => key !== '__proto__'),
        tie('value'),
        { maxKeys: 5, noNullPrototype: true },
      ),
    ),
  })).value

  test.each(['msgpack', 'json'] as const)('any plain data comes back equal through %s', async (name) => {
    await fc.assert(
      fc.property(plain, (value) => {
        expect(roundTrip(value, name)).toStrictEqual(value)
      }),
    )
  })

  test('any JavaScript value either comes back equal through msgpack or is refused', async () => {
    const anything = fc.anything({
      withBigInt: true,
      withDate: true,
      withMap: true,
      withNullPrototype: true,
      withObjectString: true,
      withSet: true,
      withSparseArray: true,
      withTypedArray: true,
      stringUnit: 'binary',
      withBoxedValues: true,
    })
    await fc.assert(
      fc.property(anything, (value) => {
        // Only accepted values are compared: a refused one may be a sparse array with a length of four billion.
        const accepted = codeOf(value, 'msgpack') === 'accepted'
        // An object without a prototype comes back as an ordinary one.
        const [back, sent] = accepted ? [roundTrip(value, 'msgpack'), structuredClone(value)] : []
        expect(back).toStrictEqual(sent)
      }),
      { numRuns: 300 },
    )
  })

  test('safe integers are stored as integers with any codec, and other numbers go through the codec', () => {
    for (const name of ['msgpack', 'json', 'raw'] as const) {
      expect(encodeUserValue(Number.MAX_SAFE_INTEGER, resolveCodec(name))).toEqual({
        type: 'integer',
        integer: Number.MAX_SAFE_INTEGER,
      })
    }
    for (const number of [2 ** 53, -(2 ** 60), 1e300, 0.1, Number.MIN_VALUE]) {
      expect(roundTrip(number, 'msgpack')).toBe(number)
      expect(roundTrip(number, 'json')).toBe(number)
    }
  })

  test('bytes come back equal, and a Buffer comes back as a Uint8Array', () => {
    const bytes = Uint8Array.of(1, 2, 3)
    expect(roundTrip(bytes, 'raw')).toStrictEqual(bytes)
    expect(roundTrip(bytes, 'msgpack')).toStrictEqual(bytes)
    expect(roundTrip({ bytes }, 'msgpack')).toStrictEqual({ bytes })
    expect(roundTrip(Buffer.from(bytes), 'msgpack')).toStrictEqual(bytes)
    expect(roundTrip(Buffer.from(bytes), 'raw')).toStrictEqual(bytes)
  })

  test('changing a key or value buffer after calling set does not change the stored entry', async () => {
    const cluster = await createFakeCluster()
    const { time } = cluster
    const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime, codec: 'raw' }))
    const key = Uint8Array.of(65)
    const value = Uint8Array.of(1, 2)
    const written = cache.set(key, value)
    key.fill(0)
    value.fill(0)
    await time.until(written)
    expect(await time.until(cache.get('A'))).toEqual(Uint8Array.of(1, 2))
  })

  test('reading bytes that another codec wrote fails with VALUE_INVALID instead of returning a wrong value', async () => {
    const cluster = await createFakeCluster()
    const { time, runtime } = cluster
    const raw = await time.until(connect(cluster.addresses, { runtime, codec: 'raw' }))
    await time.until(raw.set('key', Uint8Array.of(0xff, 0xff)))
    for (const codec of ['msgpack', 'json'] as const) {
      const cache = await time.until(connect(cluster.addresses, { runtime, codec }))
      expect(await time.until(ending(cache.get('key')))).toEqual({
        code: 'VALUE_INVALID',
        outcome: 'not-done',
      })
    }
  })

  test('the client uses a custom codec, and refuses an unknown codec name', async () => {
    const rot: { encode(value: unknown): Uint8Array; decode(bytes: Uint8Array): unknown } = {
      encode: (value) => Uint8Array.from(String(value), (char) => char.charCodeAt(0) ^ 1),
      decode: (bytes) => String.fromCharCode(...bytes.map((byte) => byte ^ 1)),
    }
    const codec = resolveCodec(rot)
    expect(decodeUserValue(encodeUserValue('abc', codec), codec)).toBe('abc')
    expect(await ending(connect('a:1', { codec: 'yaml' as 'json' }))).toEqual({
      code: 'ARGUMENT_INVALID',
      outcome: 'not-done',
    })
  })
})
