// Instances of registered classes come back as instances, and nothing else changes (docs/guide/values.md, "Classes").
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  type ConnectOptions,
  connect,
  resolveCodec,
  type StoredClass,
  type StoredClasses,
} from '../../src/index.ts'
import { valueSettings } from '../../src/values/settings.ts'
import { createScripted } from '../support/scripted.ts'

class Money {
  readonly cents: number
  constructor(cents: number) {
    this.cents = cents
  }
}
class Debt extends Money {}
class Rows extends Array<unknown> {}

const classes: StoredClasses = {
  Money: {
    type: Money,
    encode: (money) => money.cents,
    decode: (cents) => new Money(cents),
  } satisfies StoredClass<Money, number>,
  Rows: { type: Rows, encode: (rows) => [...rows], decode: (rows) => Rows.from(rows) },
  Float32Array,
  BigInt64Array,
}
const codecWith = (given: StoredClasses) => valueSettings({ classes: given }).codec
const codec = codecWith(classes)

const plainLeaf = fc.oneof(fc.double(), fc.string(), fc.date(), fc.uint8Array(), fc.constant(null))
const treesOf = (leaf: fc.Arbitrary<unknown>, asList: (items: unknown[]) => unknown): fc.Arbitrary<unknown> =>
  fc.letrec((tie) => ({
    tree: fc.oneof(
      { maxDepth: 3 },
      leaf,
      fc.array(tie('tree'), { maxLength: 3 }),
      fc.array(tie('tree'), { maxLength: 3 }).map(asList),
      fc.tuple(tie('tree'), tie('tree')).map(([a, b]) => ({ a, b })),
      fc.tuple(tie('tree'), tie('tree')).map(([a, b]) => new Map([[[a], new Set([[b]])]])),
    ),
  })).tree

test('a value with registered instances at any depth is read back with the same classes and contents', async () => {
  const leaf = fc.oneof(
    plainLeaf,
    fc.integer().map((cents) => new Money(cents)),
    fc.float32Array().map((floats) => floats.subarray(1)),
    fc.bigInt64Array(),
  )
  await fc.assert(
    fc.property(
      treesOf(leaf, (items) => Rows.from(items)),
      (value) => {
        expect(codec.decode(Uint8Array.from(codec.encode(value)))).toStrictEqual(value)
      },
    ),
  )
})

test('a value without instances has the same bytes with and without registered classes', async () => {
  const plain = resolveCodec('msgpack')
  await fc.assert(
    fc.property(
      treesOf(plainLeaf, (items) => items),
      (value) => {
        expect(Buffer.from(codec.encode(value))).toEqual(Buffer.from(plain.encode(value)))
      },
    ),
  )
})

test('an instance is stored as extension 110, followed by its name and its data', () => {
  expect(Buffer.from(codec.encode(new Money(7))).toString('hex')).toBe('d46e0092a54d6f6e657907')
})

test('an instance that a getter creates at each access is stored as an instance', () => {
  const value = {
    get price() {
      return new Money(1)
    },
  }
  expect(codec.decode(codec.encode(value))).toStrictEqual({ price: new Money(1) })
})

test('an unregistered subclass of a registered class is refused, and the hint names both ways out', () => {
  expect(() => codec.encode({ owed: new Debt(1) })).toThrow(
    expect.objectContaining({
      message: expect.stringContaining('an instance of Debt at value.owed'),
      hint: expect.stringMatching(/classes.*stringify/),
    }),
  )
})

test.each<[string, (money: Money) => unknown]>([
  ['a cycle', (money) => [money]],
  ['nested deeper than 100', () => new Money(1)],
  ['encode of the class "Money" returned undefined', () => undefined],
  ['a function at value[0].encode().round', () => ({ round: Math.round })],
])('a write is refused with "%s" if encode returns such data', (message, encode) => {
  expect(() => codecWith({ Money: { type: Money, encode, decode: Number } }).encode([new Money(1)])).toThrow(
    message,
  )
})

test.each<[string, unknown]>([
  ['classes must be an object', { classes: [Float32Array] }],
  ['classes.Money must be', { classes: { Money } }],
  ['classes.Money must be', { classes: { Money: { type: Money, encode: String } } }],
  ['classes.Buffer needs no registration', { classes: { Buffer } }],
  [
    'classes.Date needs no registration',
    { classes: { Date: { type: Date, encode: String, decode: String } } },
  ],
  ['classes needs the codec "msgpack"', { classes, codec: 'json' }],
])('the options are refused with "%s"', (message, options) => {
  expect(() => valueSettings(options as ConnectOptions)).toThrow(message)
})

async function open(options: ConnectOptions = {}) {
  const { cluster, cache: bare } = await createScripted()
  const run = <T>(promise: Promise<T>): Promise<T> => cluster.time.until(promise)
  return {
    bare,
    run,
    cache: await run(connect(cluster.addresses, { runtime: cluster.runtime, classes, ...options })),
  }
}

test('a reader that lacks a class gets an error that names it, and its getOrSet leaves the entry alone', async () => {
  const { cache, bare, run } = await open()
  await run(cache.set('order', { price: new Money(5) }))
  const error = { code: 'VALUE_INVALID', message: expect.stringContaining('the class "Money"') }
  await expect(run(bare.get('order'))).rejects.toMatchObject(error)
  await expect(run(bare.scan('order').next())).rejects.toMatchObject(error)
  await expect(run(bare.getOrSet('order', () => 'loaded'))).rejects.toMatchObject(error)
  expect(await run(cache.get('order'))).toStrictEqual({ price: new Money(5) })
})

test.each([() => undefined, () => JSON.parse('') as unknown])(
  'a read names the class whose decode gives no value (%#)',
  async (decode) => {
    const { cache, run } = await open()
    await run(cache.set('a:1', new Money(5)))
    const broken = cache.keyspace('a:', { classes: { Money: { type: Money, encode: String, decode } } })
    await expect(run(broken.get('1'))).rejects.toThrow('decode of the class "Money"')
  },
)

test("a keyspace adds its classes to the client's, and another codec uses none of them", async () => {
  const { cache, run } = await open()
  const space = cache.keyspace('a:', { classes: { Int16Array } })
  const value = [new Money(1), Int16Array.of(-2)]
  await run(space.set('1', value))
  expect(await run(space.get('1'))).toStrictEqual(value)
  await expect(run(cache.set('b', value))).rejects.toThrow('Int16Array')
  await expect(run(cache.keyspace('a:', { codec: 'json' }).set('1', value))).rejects.toThrow('Money')
})

test("with bytes: 'buffer', the bytes within an instance are Buffers too", async () => {
  const { cache, run } = await open()
  const space = cache.keyspace('a:', { bytes: 'buffer' })
  const value = Rows.from([{ picture: Buffer.of(1, 2), vector: Float32Array.of(0.5) }])
  await run(space.set('1', value))
  expect(await run(space.get('1'))).toStrictEqual(value)
})

test('a keyspace writes with its own entry, even if the client lists another name for that class later', () => {
  const entry = { type: Money, encode: (money: Money) => money.cents, decode: Number }
  const client = valueSettings({ classes: { Old: entry, New: entry } })
  const keyspace = valueSettings({ classes: { Old: entry } }, client)
  expect(Buffer.from(keyspace.codec.encode(new Money(1))).toString()).toContain('Old')
})

test('a registered class whose prototype is empty is not taken for plain data', () => {
  const prototype = Object.create(null) as object
  const rowOf = (fields: object): object => Object.assign(Object.create(prototype) as object, fields)
  const own = codecWith({
    ...classes,
    Row: { type: { prototype }, encode: (row) => ({ ...row }), decode: rowOf },
  })
  for (const fields of [{ id: 1 }, { price: new Money(1) }]) {
    const row = own.decode(own.encode(rowOf(fields))) as object
    expect(Object.getPrototypeOf(row)).toBe(prototype)
    expect({ ...row }).toStrictEqual(fields)
  }
})

test('a class that was reloaded is refused with that reason, and a new keyspace stores it', async () => {
  const Reloaded = { Money: class extends Money {} }.Money
  const entry = {
    type: Reloaded,
    encode: ({ cents }: Money) => cents,
    decode: (cents: number) => new Reloaded(cents),
  }
  const refusal = expect.objectContaining({
    hint: expect.stringMatching(/another class of this name.*keyspace/),
  }) as unknown
  expect(() => codec.encode([new Reloaded(1)])).toThrow(refusal)
  expect(() => codecWith({ price: { ...entry, type: Money } }).encode(new Reloaded(1))).toThrow(refusal)
  const { cache, run } = await open({ classes })
  const prices = cache.keyspace('price:', { classes: { Money: entry } })
  await run(prices.set('1', new Reloaded(5)))
  expect(await run(prices.get('1'))).toStrictEqual(new Reloaded(5))
})

test('the entry for a subclass of Uint8Array is refused, and the message says that its class would be lost', () => {
  class Digest extends Uint8Array {}
  expect(() => codecWith({ Digest })).toThrow('a subclass of Uint8Array is stored as plain bytes')
})

test('the byte 0xc1, which MessagePack never uses, is not decoded as a value', () => {
  expect(() => codec.decode(Uint8Array.of(0xc1))).toThrow('0xc1')
})
