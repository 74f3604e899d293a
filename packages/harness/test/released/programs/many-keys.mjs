// Many keys at once, scans, and keys behind a prefix.
import assert from 'node:assert/strict'
import { connect } from 'quorate'

const cache = await connect({ timeout: '1m' })
const all = async (entries) => {
  const found = []
  for await (const entry of entries) found.push(entry)
  return found
}

const set = await cache.setMany(
  [
    ['released:many:a', 1],
    ['released:many:b', { two: 2 }],
  ],
  { ttl: 60_000, evict: true, timeout: 60_000 },
)
assert.ok(set instanceof Map)
assert.deepEqual([...set.keys()], ['released:many:a', 'released:many:b'])
for (const result of set.values()) assert.ok(result.applied && result.version > 0)
assert.deepEqual(
  await cache.getMany(['released:many:a', 'released:many:b', 'released:many:nobody']),
  new Map([
    ['released:many:a', 1],
    ['released:many:b', { two: 2 }],
  ]),
)
// The replica that answers may hear of a write after the others.
let stale = new Map()
while (stale.size === 0) stale = await cache.getMany(['released:many:a'], { consistency: 'stale' })
assert.equal(stale.get('released:many:a'), 1)

const scanned = await all(cache.scan('released:many:'))
assert.deepEqual(Object.fromEntries(scanned.map(({ key, value }) => [key, value])), {
  'released:many:a': 1,
  'released:many:b': { two: 2 },
})
assert.ok(scanned.every(({ version, expiresAt }) => version > 0 && expiresAt > 0))
assert.equal((await all(cache.scan('released:many:', { limit: 1, timeout: 60_000 }))).length, 1)
const [byBytes] = await all(cache.scan(new TextEncoder().encode('released:many:a')))
assert.deepEqual(byBytes.key, new TextEncoder().encode('released:many:a'))
// Others write here too, with codecs of their own.
const anything = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000, codec: 'raw' })
assert.ok((await all(anything.scan())).length >= 2)
await anything.close()

assert.deepEqual(
  await cache.delMany(['released:many:a', 'released:many:nobody']),
  new Map([
    ['released:many:a', true],
    ['released:many:nobody', false],
  ]),
)

const many = Array.from({ length: 1_500 }, (_, index) => `client:many:${index}`)
await cache.setMany(many.map((key, index) => [key, index]))
assert.equal((await cache.getMany(many)).size, many.length)
await cache.delMany(many)
assert.equal((await cache.getMany(many)).size, 0)

// One string is one key, and no list of its characters.
await cache.setMany([
  ['1', 'one'],
  ['12', 'twelve'],
])
await cache.delMany('12')
assert.deepEqual([await cache.get('1'), await cache.get('12')], ['one', undefined])

// Each of several programs scans a part.
const keys = Array.from({ length: 20 }, (_, index) => `released:shared:${index}`)
await cache.setMany(
  keys.map((one) => [one, 1]),
  { ttl: 60_000 },
)
const seen = []
for (const slots of [
  [0, 8_191],
  [8_192, 16_383],
]) {
  const before = seen.length
  for await (const entry of cache.scan('released:shared:', { slots })) {
    assert.ok(entry.ttl > 0 && entry.ttl <= 60_000)
    seen.push(entry.key)
  }
  assert.ok(seen.length > before)
}
assert.deepEqual(seen.toSorted(), keys.toSorted())

// A keyspace has the same operations, for keys without their prefix.
const users = cache.keyspace('released:user:', { codec: 'json', ttl: 3_600_000 })
assert.equal(users.prefix, 'released:user:')
await users.delMany(['1', '2', '3', 'count', 'loaded'])
const { version } = await users.set('1', { name: 'Ada' })
assert.deepEqual(await users.get('1'), { name: 'Ada' })
const entry = await users.getEntry('1')
assert.ok(entry.version === version && entry.expiresAt > 0)
assert.equal((await users.set('1', { name: 'Bob' }, { ifAbsent: true })).applied, false)
assert.deepEqual((await users.update('1', (user) => ({ ...user, born: 1815 }))).value, {
  name: 'Ada',
  born: 1815,
})
assert.equal(await users.touch('1', 60_000), true)
assert.equal(await users.persist('1'), true)
assert.equal(await users.incr('count', 5), 5)
await users.setMany([['2', { name: 'Grace' }]])
assert.deepEqual([...(await users.getMany(['2', '3'])).keys()], ['2'])
assert.deepEqual(await users.getOrSet('loaded', () => ({ name: 'Alan' })), { name: 'Alan' })
const names = []
for await (const { key, value } of users.scan()) names.push(`${key} ${value.name}`)
assert.deepEqual(names.toSorted(), ['1 Ada', '2 Grace', 'count undefined', 'loaded Alan'])
assert.equal(await users.del('2'), true)
assert.equal((await users.del('1', { ifVersion: version })).applied, false)
// What the keyspace wrote is JSON behind the whole key.
const raw = cache.keyspace('released:user:', { codec: 'raw' })
assert.deepEqual(JSON.parse(Buffer.from(await raw.get('loaded')).toString()), { name: 'Alan' })

// `has` and `clear` know tags and locks.
const people = cache.keyspace('client:user:')
await people.set('ada', { name: 'Ada' })
await people.set('grace', { name: 'Grace' }, { tags: ['client:grace'] })
await cache.set('client:other', 1)
await cache.invalidate('client:grace')
assert.deepEqual(await Promise.all(['ada', 'grace', 'alan'].map((key) => people.has(key))), [
  true,
  false,
  false,
])
const lock = await cache.lock('client:user:lock', { ttl: '10m' })
// Release 0.12.0 also counts the invalidated entry.
assert.ok([1, 2].includes(await people.clear()))
assert.deepEqual([await people.has('ada'), await cache.has('client:other')], [false, true])
await assert.rejects(cache.lock('client:user:lock', { timeout: 0 }), { code: 'LOCK_HELD' })
await lock.release()

// A key that fails rejects the call, whose error has the results of all keys.
const mixed = Object.entries({ 'released:many:good': 1, 'released:many:bad': () => 1 })
const { results } = await cache.setMany(mixed).then(assert.fail, (error) => error)
assert.deepEqual(
  [results.get('released:many:good').version > 0, results.get('released:many:bad').code],
  [true, 'VALUE_INVALID'],
)

await cache.close()
