// `node scripts/keyv-6.mjs FOLDER` tests the Keyv 6 that is installed in FOLDER over @quorate/keyv. Keyv 6 needs Node 22.19, so
// `npm run node-versions` runs this script.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import path from 'node:path'
import process from 'node:process'
import { connect } from '@quorate/client'
import { QuorateKeyv } from '@quorate/keyv'
import { Keyv as Keyv5 } from 'keyv'

const { Keyv } = createRequire(path.resolve(process.argv[2] ?? '.', 'package.json'))('keyv')
const prefix = `keyv-6-${process.pid}`
const cache = await connect(process.env.QUORATE_ENDPOINTS ?? '127.0.0.1:7400', { timeout: 30_000 })
const open = (namespace) => new Keyv({ store: new QuorateKeyv(cache, { prefix }), namespace })
const all = async (keyv) => Object.fromEntries(await Array.fromAsync(keyv.iterator()))

// Each method answers as its guide says.
const users = open('users')
assert.equal(await users.set('ada', { name: 'Ada' }, 60_000), true)
assert.deepEqual(
  await users.setMany([
    { key: 'bob', value: 1 },
    { key: 'eve', value: 2 },
  ]),
  [true, true],
)
assert.deepEqual(await users.getMany(['ada', 'nobody', 'eve']), [{ name: 'Ada' }, undefined, 2])
assert.deepEqual(await users.hasMany(['bob', 'nobody']), [true, false])
assert.deepEqual(await users.deleteMany(['bob', 'nobody']), [true, false])
assert.equal(await users.delete('bob'), false)
assert.deepEqual(await all(users), { ada: { name: 'Ada' }, eve: 2 })

// Namespaces are apart, whatever characters they and their keys have.
const namespaces = [undefined, 'a', 'a:b', 'b']
const keys = ['c', 'b:c', 'a:b:c', 'a:a:b:c']
const keyvs = namespaces.map((namespace) => open(namespace))
for (const [at, keyv] of keyvs.entries()) for (const key of keys) await keyv.set(key, `${at} ${key}`)
const expected = (at) => Object.fromEntries(keys.map((key) => [key, `${at} ${key}`]))
for (const [at, keyv] of keyvs.entries()) assert.deepEqual(await all(keyv), expected(at))
await keyvs[1].clear()
for (const [at, keyv] of keyvs.entries()) assert.deepEqual(await all(keyv), at === 1 ? {} : expected(at))

// An adapter serves one namespace. Its only Keyv may change that namespace, and a Keyv with another one is refused.
const shared = new QuorateKeyv(cache, { prefix })
const only = new Keyv({ store: shared })
only.namespace = 'b'
assert.equal(await only.get('c'), '3 c')
assert.throws(() => new Keyv({ store: shared, namespace: 'users' }), /create a separate store/)
const nameless = new QuorateKeyv(cache, { prefix })
assert.equal(new Keyv({ store: nameless }).namespace, undefined)
assert.throws(() => new Keyv({ store: nameless, namespace: 'a' }), /create a separate store/)

// Keyv 6 finds what Keyv 5 has stored under a namespace, and the other way round.
const older = new Keyv5({ store: new QuorateKeyv(cache, { prefix }), namespace: 'both' })
await older.set('key', { of: 5 }, 60_000)
assert.deepEqual(await open('both').get('key'), { of: 5 })
await open('both').set('key', { of: 6 })
assert.deepEqual(await older.get('key'), { of: 6 })

// Times to live do what they do with Keyv's own store.
for (const ttl of [-5, 0, 0.5, 60_000, 1e15, Infinity, Number.NaN]) {
  const own = new Keyv()
  for (const keyv of [users, own]) {
    await keyv.set('ttl', 'old')
    await keyv.set('ttl', 'new', ttl)
  }
  await new Promise((resolve) => setTimeout(resolve, 5))
  assert.equal(await users.get('ttl'), await own.get('ttl'), `a ttl of ${ttl}`)
}

// A clock that goes wrong deletes nothing.
const { now } = Date
await users.set('ada', 'here', 60_000)
Date.now = () => now() + 120_000
assert.equal(await users.get('ada'), 'here')
Date.now = now
assert.equal(await users.get('ada'), 'here')

// A failure is told once as an event, or thrown where nobody listens.
await cache.close()
await assert.rejects(users.get('ada'), { code: 'CLOSED' })
const errors = []
users.on('error', (error) => errors.push(error.code))
assert.equal(await users.get('ada'), undefined)
assert.deepEqual(errors, ['CLOSED'])
