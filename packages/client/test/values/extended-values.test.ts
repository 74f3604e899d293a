// `Date`, `Map`, `Set`, `undefined` and `-0` come back as they were set, also from the near cache.
import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import { Packr } from 'msgpackr'
import { expect, onTestFinished, test, vi } from 'vitest'
import { CachedValue, withFrozen } from '../../src/values/cached-value.ts'
import { decodeUserValue, encodeUserValue, resolveCodec } from '../../src/values/value.ts'
import { createScripted } from '../support/scripted.ts'

const msgpack = resolveCodec('msgpack')
const roundTrip = (value: unknown): unknown => msgpack.decode(new Uint8Array(msgpack.encode(value)))
const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
/** Unlike `toStrictEqual`, this shows the order of maps and sets. */
const printed = (value: unknown): string => inspect(value, { depth: null })

const key = fc.constantFrom('a', 'b', '7', 'size', 'length')
const leaves = [fc.date(), fc.constantFrom(undefined, null, -0, 5n), fc.double(), fc.string()]
const values = fc
  .anything({ key, values: leaves, withMap: true, withSet: true, maxDepth: 3 })
  .map((value) => [value])

test('any nesting of dates, maps, sets and plain values is decoded equal and in order', async () => {
  await fc.assert(
    fc.property(values, (value) => {
      expect(printed(roundTrip(value))).toBe(printed(value))
    }),
    { numRuns: 300 },
  )
})

test('dates at the limits of each timestamp format, and values larger than the encoder’s buffer, are decoded equal', () => {
  const times = [0, 2 ** 32 * 1_000, 8.64e15, -8.64e15].flatMap((ms) => [ms - 1, ms, ms + 1, ms + 999])
  const dates = times.map((ms) => new Date(ms))
  expect(printed(roundTrip(dates))).toBe(printed(dates))
  const large = Array.from({ length: 5_000 }, (_, at) => new Map([[at, new Date(at)]]))
  expect(roundTrip(large)).toEqual(large)
})

test.each([
  [new Date(1_001), 'd7ff003d090000000001'],
  [new Date(-1_000), 'c70cff00000000ffffffffffffffff'],
  [new Map([['a', [2]]]), 'd46d009300a1619102'],
  [new Set([7]), 'd46d00920107'],
  [[undefined], '91d40000'],
  [-0, 'cb8000000000000000'],
])('%o has a fixed stored form, and the json codec refuses it', (value, hex) => {
  expect(hexOf(msgpack.encode(value))).toBe(hex)
  expect(msgpack.decode(Buffer.from(hex, 'hex'))).toStrictEqual(value)
  expect(() => resolveCodec('json').encode(value)).toThrow(/^cannot store/)
})

const objectWith = (fields: number): Record<string, number> =>
  Object.fromEntries(Array.from({ length: fields }, (_, at) => [`f${at}`, at]))

test.each([
  [65_535, 'deffffa2663000'],
  [65_536, 'df00010000a2663000'],
])('an object with %d fields is stored as a MessagePack map, and decoded equal', (fields, start) => {
  const value = objectWith(fields)
  const bytes = new Uint8Array(msgpack.encode(value))
  expect(hexOf(bytes.subarray(0, start.length / 2))).toBe(start)
  expect(JSON.stringify(msgpack.decode(bytes))).toBe(JSON.stringify(value))
})

test('an object with more than 65,535 fields may be nested, and may hold a set', () => {
  const [decoded] = roundTrip([{ ...objectWith(65_536), last: new Set([1]) }]) as Record<string, unknown>[]
  expect([decoded?.['f65535'], decoded?.['last']]).toEqual([65_535, new Set([1])])
})

test('an object whose fields are named like the methods of objects is decoded equal', () => {
  const value = { constructor: 'a', toJSON: 'b', hasOwnProperty: 'c' }
  expect(printed(roundTrip(value))).toBe(printed(value))
})

test.each(['d46d0001', 'd46d0090', 'd46d00920001', 'd46d009102'])(
  'the msgpack codec refuses the malformed map or set %s',
  (hex) => {
    expect(() => decodeUserValue({ type: 'bytes', bytes: Buffer.from(hex, 'hex') }, msgpack)).toThrow(
      'cannot be decoded',
    )
  },
)

test('the client’s msgpackr extensions do not change how an application’s own Packr encodes', () => {
  expect(hexOf(new Packr().pack([new Map([[1, 2]]), new Set([3]), new Date(0)]))).toBe(
    '938101029103d6ff00000000',
  )
})

const cyclic = new Set<unknown>()
cyclic.add(cyclic)

test.each([
  ['an instance of Day', new (class Day extends Date {})(0)],
  ['an instance of Index', new (class Index extends Map {})()],
  ['an instance of Group', new (class Group extends Set {})()],
  ['an instance of Date with properties', Object.assign(new Date(0), { zone: 'UTC' })],
  ['an instance of WeakMap', new WeakMap()],
  ['a cycle at value.values()[0]', cyclic],
  ['a symbol at value.keys()[0]', new Map([[Symbol('s'), 1]])],
  ['an instance of RegExp at value.by.values()[0].rule', { by: new Map([[1, { rule: /x/ }]]) }],
])('the msgpack codec refuses %s', (what, value) => {
  expect(() => msgpack.encode(value)).toThrow(`cannot store ${what}:`)
})

test('the msgpack codec accepts maps, sets and dates of another realm', () => {
  const foreign: unknown = runInNewContext('new Map([[new Date(5), new Set([{ a: Uint8Array.of(1) }])]])')
  expect(roundTrip(foreign)).toStrictEqual(new Map([[new Date(5), new Set([{ a: Uint8Array.of(1) }])]]))
})

test.each([
  ['fake timers', () => vi.useFakeTimers({ now: 9 })],
  ['a fake system time', () => vi.setSystemTime(9)],
])('the msgpack codec accepts real and fake dates under %s', (_, fake) => {
  const real = new Date(5)
  onTestFinished(() => void vi.useRealTimers())
  fake()
  expect((roundTrip([real, new Date()]) as Date[]).map((date) => date.getTime())).toEqual([5, 9])
})

test('the options bytes and frozen also apply inside maps and sets', async () => {
  const { cluster, cache } = await createScripted()
  const files = cache.keyspace<Map<string, object>>('files:', { bytes: 'buffer', frozen: true })
  const value = new Map([['a', { parts: new Set([Buffer.of(1)]) }]])
  await cluster.time.until(files.set('1', value))
  const read = await cluster.time.until(files.get('1'))
  expect(printed(read)).toBe(printed(value))
  expect(Object.isFrozen(read?.get('a'))).toBe(true)
})

class UnlimitedValue extends CachedValue {
  protected override reserve(): boolean {
    return true
  }
}

function objectsIn(value: unknown): object[] {
  if (typeof value !== 'object' || value === null) return []
  const parts: unknown[] =
    value instanceof Map ? [...value].flat() : value instanceof Set ? [...value] : Object.values(value)
  return [value, ...parts.flatMap(objectsIn)]
}

test.each([false, true])(
  'a near cache decodes a value once, and its readers share no mutable object (frozen: %s)',
  async (isFrozen) => {
    const isImmutable = (part: object): boolean =>
      isFrozen && ![Date, Map, Set].some((type) => part instanceof type)
    const property = fc.property(values, (value) => {
      const codec = { ...(isFrozen ? withFrozen(msgpack, true) : msgpack) }
      const decode = vi.spyOn(codec, 'decode')
      const policy = { codec, isFrozen, canClone: true }
      const cached = new UnlimitedValue()
      const stored = encodeUserValue(value, msgpack)
      const [first, second] = [cached.valueFor(policy, stored), cached.valueFor(policy, stored)]
      expect(printed(second)).toBe(printed(value))
      expect(decode).toHaveBeenCalledOnce()
      const [earlier, parts] = [objectsIn(first), objectsIn(second)]
      expect(parts.filter((part) => earlier.includes(part) && !isImmutable(part))).toEqual([])
      expect(parts.map((part) => Object.isFrozen(part))).toEqual(parts.map(isImmutable))
    })
    await fc.assert(property)
  },
)
