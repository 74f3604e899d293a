// What can be a key or a value: the codecs, registered classes, compression and large values.
import assert from 'node:assert/strict'
import { compressed, connect, resolveCodec } from 'quorate'
import { largeText } from '../b404f5d9/data/features.mjs'
import { answerOf } from '../support/quorate.mjs'

const endpoints = process.env.QUORATE_ENDPOINTS.split(',')
const cache = await connect(`quorate://${endpoints.join(',')}`, { timeout: 60_000, codec: 'msgpack' })
const keyOf = (name) => `released:values:${name}`

const sample = {
  text: 'Ada \u{1F600} \0',
  list: [1, -2, 3.5, true, false, null, [], {}],
  nested: { deep: { deeper: '' } },
  bytes: new Uint8Array([0, 1, 255]),
  odd: [Number.NaN, Number.POSITIVE_INFINITY, 2n ** 60n, 1e300],
  at: new Date(0),
  byId: new Map([[{ id: 1 }, new Set([1n << 60n])]]),
  gap: [undefined],
  zero: -0,
}
const written = await cache.set(keyOf('value'), sample)
assert.equal(written.applied, true)
assert.ok(Number.isSafeInteger(written.version) && written.version > 0)
assert.deepEqual(await cache.get(keyOf('value')), sample)
await cache.getOrSet(keyOf('loaded'), () => sample)
assert.deepEqual(await cache.get(keyOf('loaded')), sample)
assert.equal(await cache.get(keyOf('nobody')), undefined)
assert.equal(await cache.getEntry(keyOf('nobody')), undefined)
for (const plain of ['', 0, -5, 0.25, false, null, [], {}]) {
  await cache.set(keyOf('plain'), plain)
  assert.deepEqual(await cache.get(keyOf('plain')), plain)
}
const bytesAsKey = new Uint8Array([0, 255, 7])
await cache.set(bytesAsKey, 'by bytes')
assert.equal(await cache.get(bytesAsKey), 'by bytes')
assert.equal(await cache.del(bytesAsKey), true)
assert.equal(await cache.del(bytesAsKey), false)

// Codecs: by name, and one of one's own.
const reversed = {
  encode: (given) => resolveCodec('json').encode(given).toReversed(),
  decode: (bytes) => resolveCodec('json').decode(bytes.toReversed()),
}
await cache.set(keyOf('visits'), 10)
const bytesOf = (codec, content) => new Uint8Array(resolveCodec(codec).encode(content))
for (const [codec, content] of [
  ['json', { a: [1] }],
  ['raw', new Uint8Array([7, 8])],
  [reversed, { a: 'b' }],
]) {
  const other = await connect(endpoints[0], { codec, timeout: 60_000 })
  await other.set(keyOf('codec'), content)
  assert.deepEqual(await other.get(keyOf('codec')), content)
  assert.deepEqual(await other.keyspace(keyOf(''), { codec: 'raw' }).get('codec'), bytesOf(codec, content))
  assert.equal(await other.incr(keyOf('visits'), 0), 10)
  await other.close()
}

class Money {
  constructor(cents) {
    this.cents = cents
  }

  toString() {
    return `${this.cents} cents`
  }
}
const classes = {
  Money: { type: Money, encode: ({ cents }) => cents, decode: (cents) => new Money(cents) },
  Float32Array,
}
const rows = cache.keyspace('client:row:', { classes, bytes: 'buffer' })
const row = { price: new Money(1_990n), vector: Float32Array.of(0.5), picture: Buffer.from([1, 2]) }
assert.deepEqual(await rows.getOrSet('1', () => row), row)
assert.deepEqual(await rows.getOrSet('1', () => assert.fail('it is stored')), row)
await assert.rejects(cache.get('client:row:1'), { code: 'VALUE_INVALID' })

const sent = cache.keyspace('client:sent:', { codec: 'stringify' })
const order = { id: 7n, at: '1970-01-01T00:00:00.000Z', price: { cents: 5 } }
assert.deepEqual(
  await sent.getOrSet('7', () => ({ id: 7n, at: new Date(0), price: new Money(5), note: undefined })),
  order,
)
assert.deepEqual(await sent.get('7'), order)

// Raw bytes fill their buffer.
const vectors = cache.keyspace('vectors:', { codec: 'raw' })
const vector = Float32Array.of(0.5, 1, 2)
await vectors.set('one', new Uint8Array(vector.buffer))
assert.deepEqual(new Float32Array((await vectors.get('one')).buffer), vector)

const pages = cache.keyspace('pages:', { codec: compressed() })
const page = { html: '<p>Hello</p>'.repeat(2_000) }
await pages.set('home', page)
assert.deepEqual(await pages.get('home'), page)

// Release 0.9.0 wrote this value. Every later release must read it.
const stored = Buffer.from(
  'wXF1b3JhdGUgYnJvdMtdAAAL5S4AgKqqqupf5HjSw0VAznK5yFEA5MACIgc9HvV00MtZDwoHcPErRafYww5gjU/9xCd34fmVUQugZY32bFUABg==',
  'base64',
)
assert.deepEqual(compressed().decode(stored), page)

// Reads can leave out an entry that another codec wrote.
await cache.set('client:mixed:good', 'text')
await cache.keyspace('client:mixed:', { codec: 'raw' }).set('bad', new Uint8Array([0xd9]))
const skipped = []
const onUnreadable = (error, key) => skipped.push([error.code, key])
const found = await cache.getMany(['client:mixed:good', 'client:mixed:bad'], { onUnreadable })
assert.deepEqual([...found.keys()], ['client:mixed:good'])
for await (const { key } of cache.scan('client:mixed:', { onUnreadable }))
  assert.equal(key, 'client:mixed:good')
for await (const { type } of cache.watch({ prefix: 'client:mixed:' }, { current: true, onUnreadable }))
  if (type === 'current') break
assert.deepEqual(
  skipped,
  Array.from({ length: 3 }, () => ['VALUE_INVALID', 'client:mixed:bad']),
)

// A failed comparison of these values would print megabytes.
const large = largeText('client')
const reports = cache.keyspace('client:report:')
await reports.set('set', large, { ttl: '1h', tags: ['client:reports'] })
assert.ok((await reports.get('set')) === large)
assert.ok((await reports.getOrSet('loaded', () => large, { allowLarge: true })) === large)
assert.ok((await reports.getMany(['loaded'])).get('loaded') === large)
const { valueOmitted } = await reports.set('loaded', 'small', { ifAbsent: true })
assert.equal(valueOmitted, true)
await reports.update('loaded', (text) => `${text}end`)
await cache.invalidate('client:reports')
const scanned = []
for await (const { key, value } of cache.scan('client:report:')) scanned.push([key, value === `${large}end`])
assert.deepEqual(scanned, [['client:report:loaded', true]])
await answerOf(['del', '--prefix', 'client:report:'])
assert.equal(await reports.has('loaded'), false)

// A Buffer stays a Buffer, and a Uint8Array stays a Uint8Array.
const binary = { buffer: Buffer.from([1, 2]), array: Uint8Array.of(3) }
await cache.set(keyOf('binary'), binary)
assert.deepEqual(await cache.get(keyOf('binary')), binary)

await cache.close()
