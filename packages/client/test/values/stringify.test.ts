// The codec `stringify` stores what `JSON.stringify` would send, and BigInts.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { connect, resolveCodec } from '../../src/index.ts'
import { createScripted } from '../support/scripted.ts'

const codec = resolveCodec('stringify')
const roundTrip = (value: unknown): unknown => codec.decode(codec.encode(value))

/** Includes the strings that look like a stored BigInt, and lone surrogates. */
const text = fc.oneof(
  fc.string({ unit: fc.constantFrom('1', '-', 'n', '\n', '\ud83d'), maxLength: 3 }),
  fc.constant('12n'),
)
const anything = fc.anything({
  key: text,
  values: [text, fc.double(), fc.constant(undefined)],
  withDate: true,
  withMap: true,
  withBoxedValues: true,
  maxDepth: 2,
})

test('a value without BigInts is stored as the text of JSON.stringify', async () => {
  await fc.assert(
    fc.property(anything, (part) => {
      expect(Buffer.from(codec.encode([part])).toString()).toBe(JSON.stringify([part]))
    }),
  )
})

test('BigInts of any size come back as BigInts, and the data beside them as JSON returns it', async () => {
  await fc.assert(
    fc.property(anything, fc.bigInt(), (part, id) => {
      expect(roundTrip({ id, rest: [part] })).toEqual({ id, rest: JSON.parse(JSON.stringify([part])) })
      expect(roundTrip(id)).toBe(id)
    }),
  )
})

test('a BigInt stays a BigInt if the program has defined BigInt.prototype.toJSON', () => {
  Reflect.set(BigInt.prototype, 'toJSON', () => 'text')
  try {
    expect(roundTrip({ id: 1n })).toEqual({ id: 1n })
  } finally {
    Reflect.deleteProperty(BigInt.prototype, 'toJSON')
  }
})

test('the other codecs fail on stored text that they would misread', () => {
  expect(() => resolveCodec('json').decode(codec.encode([1n]))).toThrow(SyntaxError)
  for (const value of [[1n], { toJSON: () => 5 }])
    expect(() => resolveCodec('msgpack').decode(codec.encode(value))).toThrow('end of buffer')
})

test('a value for which JSON.stringify returns no text is refused', () => {
  for (const value of [undefined, () => 1, { toJSON: () => undefined }])
    expect(() => codec.encode(value)).toThrow('cannot store')
})

const row = { id: 1n, at: new Date(0), home: new URL('https://example.com/'), gone: undefined }
const sent = { id: 1n, at: '1970-01-01T00:00:00.000Z', home: 'https://example.com/' }

test('getOrSet returns the same form on a miss as on a hit, and loads once', async () => {
  const { cluster, cache } = await createScripted({ codec: 'stringify' })
  expect(await cluster.time.until(cache.getOrSet('row', () => row))).toStrictEqual(sent)
  expect(await cluster.time.until(cache.getOrSet('row', () => 'loaded again'))).toStrictEqual(sent)
})

test('getOrSet returns the stored form of a value that is too large to be stored', async () => {
  const { cluster, cache } = await createScripted({ codec: 'stringify' })
  const errors: unknown[] = []
  cache.on('error', ({ error }) => errors.push(error))
  const [first] = await cluster.time.until(cache.getOrSet('row', () => [row, 'x'.repeat(1_100_000)]))
  expect(first).toStrictEqual(sent)
  expect(errors).toMatchObject([{ code: 'VALUE_TOO_LARGE' }])
})

test('getOrSet returns the stored form while the cluster is away', async () => {
  const { cluster } = await createScripted()
  const options = { runtime: cluster.runtime, codec: 'stringify', lazy: true } as const
  const cache = await connect('nowhere:1', options)
  expect(await cluster.time.until(cache.getOrSet('row', () => row, { whenAway: 'load' }))).toStrictEqual(sent)
})

test('update returns the stored form of its new value, whether or not it writes', async () => {
  const { cluster, cache } = await createScripted({ codec: 'stringify' })
  const written = await cluster.time.until(cache.update('row', () => row))
  const unchanged = await cluster.time.until(cache.update('row', () => undefined))
  expect([written.applied, unchanged.applied]).toEqual([true, false])
  expect([written.value, unchanged.value]).toStrictEqual([sent, sent])
})
