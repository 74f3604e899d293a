// A hit equals its miss: a `Buffer` comes back as a `Buffer`, and a `Uint8Array` as a `Uint8Array`.
import { compressed, resolveCodec } from '@quorate/client'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { createTestCache } from '../src/index.ts'

class Box {
  readonly content: unknown
  constructor(content: unknown) {
    this.content = content
  }
}
const classes = {
  Box: { type: Box, encode: (box: Box) => [box.content], decode: ([content]: unknown[]) => new Box(content) },
}

/** Describes a value with the types of its bytes. It is far quicker than a deep comparison of long arrays. */
const shown = (value: unknown, hasTypes = true): string =>
  JSON.stringify(value, function (this: Record<string, unknown>, key, converted: unknown) {
    const part = this[key]
    if (part instanceof Uint8Array)
      return `${hasTypes ? part.constructor.name : ''} ${Buffer.from(part).toString('base64')}`
    return part instanceof Map || part instanceof Set ? { [part.constructor.name]: [...part] } : converted
  })

/** The lengths lie around those at which MessagePack's header changes. */
const bytes = fc
  .tuple(fc.constantFrom(0, 1, 255, 256, 2_000), fc.nat(255), fc.boolean())
  .map(([length, fill, isBuffer]) =>
    isBuffer ? Buffer.alloc(length, fill) : new Uint8Array(length).fill(fill),
  )
const { value: values } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    bytes,
    fc.constantFrom(null, `\uFEFF${'text'.repeat(20)}`),
    fc.array(tie('value'), { maxLength: 3 }),
    bytes.map((part) => Array.from({ length: 16 }, () => part)),
    fc.tuple(tie('value'), tie('value')).map(([one, other]) => ({ one, other })),
    fc.tuple(bytes, tie('value')).map((pair) => new Map([pair])),
    tie('value').map((member) => new Set([member])),
  ),
}))

async function open() {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  return cache
}

test('every way to read a value returns the types of its bytes', async () => {
  const cache = await open()
  const near = await cache.connect({ consistency: 'lease', nearCacheBytes: 2 ** 22 })
  const keyspaces = [
    cache.keyspace('plain:'),
    cache.keyspace('tagged:', { tags: ['files'] }),
    cache.keyspace('compressed:', { codec: compressed() }),
    near.keyspace('near:'),
    near.keyspace('frozen:', { frozen: true }),
  ]
  let runs = 0
  const check = fc.property(values, fc.constantFrom(...keyspaces), async (value, space) => {
    const key = `${(runs += 1)}`
    const load = () => space.getOrSet(key, () => value, { ttl: '1h' })
    const found = [...(await Promise.all([load(), load()])), await load(), await space.get(key)]
    found.push((await space.getMany([key])).get(key), (await space.set(key, 1, { ifAbsent: true })).value)
    if (space !== keyspaces[1]) {
      await space.update(key, (stored) => (found.push(stored), stored))
      found.push(await space.get(key))
    }
    expect(new Set(found.map((one) => shown(one)))).toEqual(new Set([shown(value)]))
  })
  await fc.assert(check, { numRuns: runsOf(40) })
})

const [buffer, array] = [Buffer.from('hi'), Uint8Array.of(104, 105)]

test.each<[string, () => unknown]>([
  ['a Buffer of 65,535 bytes', () => Buffer.alloc(65_535, 7)],
  ['a Buffer of 65,536 bytes', () => Buffer.alloc(65_536, 7)],
  ['a Uint8Array of 65,536 bytes', () => new Uint8Array(65_536)],
  ['a large Buffer', () => Buffer.alloc(2 ** 20 + 1, 7)],
  ['a large Uint8Array', () => new Uint8Array(2 ** 20 + 1)],
  ['an array of 65,536 items', () => [buffer, array, ...Array.from({ length: 65_534 }, () => 0)]],
  ['an instance', () => new Box([buffer, new Box(array)])],
])('%s keeps its types, also compressed', async (_, make) => {
  const [cache, value] = [await open(), make()]
  for (const codec of ['msgpack', compressed()] as const) {
    const space = cache.keyspace('file:', { codec, classes })
    await space.set('1', value)
    expect(shown(await space.get('1')) === shown(value)).toBe(true)
  }
})

test('a decoder that does not know the mark reads the same bytes, and an unmarked value has no Buffer', async () => {
  const cache = await open()
  const [unaware, raw] = [resolveCodec('msgpack'), cache.keyspace<Uint8Array>('file:', { codec: 'raw' })]
  const check = fc.property(fc.oneof(values, fc.constant(Buffer.alloc(65_536))), async (value) => {
    await cache.set('file:new', value)
    const stored = (await raw.get('new')) ?? array
    expect(shown(unaware.decode(stored), false)).toBe(shown(value, false))
    await raw.set('old', unaware.encode(value))
    expect(shown(await cache.get('file:old'))).toBe(shown(value).replaceAll('"Buffer ', '"Uint8Array '))
  })
  await fc.assert(check, { numRuns: runsOf(30) })
})

test.each(['buffer', 'uint8array'] as const)(
  'with bytes: "%s", a Buffer is stored without a mark',
  async (type) => {
    const cache = await open()
    await cache.keyspace('file:', { bytes: type }).set('1', buffer)
    expect(await cache.keyspace('file:', { codec: 'raw' }).get('1')).toStrictEqual(
      Uint8Array.of(0xc4, 2, 104, 105),
    )
  },
)
