// What the client has gained since 0030a26e: a codec that compresses, errors that name their call, and one string as a list of keys.
import assert from 'node:assert/strict'
import { compressed, connect } from 'quorate'

const cache = await connect({ timeout: '1m' })
const pages = cache.keyspace('pages:', { codec: compressed() })
const page = { html: '<p>Hello</p>'.repeat(2_000) }
await pages.set('home', page)
assert.deepEqual(await pages.get('home'), page)

// The release wrote this value. Every later release must read it.
const stored = Buffer.from(
  'wXF1b3JhdGUgYnJvdMtdAAAL5S4AgKqqqupf5HjSw0VAznK5yFEA5MACIgc9HvV00MtZDwoHcPErRafYww5gjU/9xCd34fmVUQugZY32bFUABg==',
  'base64',
)
assert.deepEqual(compressed().decode(stored), page)

await cache.set('name', 'Ada')
await assert.rejects(cache.incr('name'), (error) => error.operation === 'incr' && error.key === 'name')

await cache.setMany([
  ['1', 'one'],
  ['12', 'twelve'],
])
await cache.delMany('12')
assert.deepEqual([await cache.get('1'), await cache.get('12')], ['one', undefined])

await cache.close()
