// `quorate/keyv`.
import assert from 'node:assert/strict'
import { Keyv } from 'keyv'
import { connect } from 'quorate'
import { QuorateKeyv } from 'quorate/keyv'

const cache = await connect({ timeout: '1m' })

const open = (namespace) =>
  new Keyv({ store: new QuorateKeyv(cache, { prefix: 'released-keyv' }), namespace, throwOnErrors: true })
const users = open('users')
const pages = open('pages')
await users.clear()
assert.equal(await users.set('ada', { name: 'Ada' }, 60_000), true)
await pages.set('/', '<h1>Hello</h1>')
assert.deepEqual(await users.get('ada'), { name: 'Ada' })
assert.deepEqual(await users.getMany(['ada', 'bob']), [{ name: 'Ada' }, undefined])
assert.deepEqual([await users.has('ada'), await users.has('bob')], [true, false])
const found = []
for await (const [key, value] of users.iterator()) found.push([key, value])
assert.deepEqual(found, [['ada', { name: 'Ada' }]])
assert.deepEqual([await users.delete('ada'), await users.delete('ada')], [true, false])
await users.set('ada', 1)
await users.clear()
assert.deepEqual([await users.get('ada'), await pages.get('/')], [undefined, '<h1>Hello</h1>'])
await users.disconnect()

assert.ok(Array.isArray(await cache.get('released-keyv:pages:/')))

// The default prefix.
await new Keyv({ store: new QuorateKeyv(cache), namespace: 'released' }).set('key', 1)
assert.ok(Array.isArray(await cache.get('keyv:released:key')))
assert.equal(await cache.get('keyv/generation/released'), 1)

// Namespaces stay apart without the prefix of Keyv.
const unprefixed = (namespace) =>
  new Keyv({ store: new QuorateKeyv(cache), namespace, useKeyPrefix: false, throwOnErrors: true })
const [first, second] = [unprefixed('released:first'), unprefixed('released:second')]
await first.set('ada', 1)
await second.set('ada', 2)
await first.clear()
assert.deepEqual([await first.get('ada'), await second.get('ada')], [undefined, 2])

await cache.close()
