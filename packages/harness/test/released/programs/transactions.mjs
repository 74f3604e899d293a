// Changes of several keys at one moment.
import assert from 'node:assert/strict'
import { connect, QuorateError } from 'quorate'

const cache = await connect({ timeout: '1m' })
const key = (name) => `{released:transact}${name}`

// All of it or nothing.
await cache.delMany(['stock', 'order', 'old', 'note', 'brief'].map(key))
const { version } = await cache.set(key('stock'), 5, { ttl: 60_000, evict: false })
await cache.set(key('old'), 1)
await cache.set(key('brief'), 1, { ttl: 60_000 })
const changes = [
  { op: 'check', key: key('old'), ifPresent: true },
  { op: 'replace', key: key('stock'), value: 4, ifVersion: version },
  { op: 'set', key: key('order'), value: { lamp: 1 }, ifAbsent: true, ttl: 60_000, evict: false },
  { op: 'persist', key: key('brief') },
  { op: 'del', key: key('note') },
]
const done = await cache.transact(changes)
assert.ok(done.applied && done.version > version)
const stock = await cache.getEntry(key('stock'))
assert.deepEqual([stock.value, stock.version > version, stock.ttl > 0], [4, true, true])
assert.deepEqual(await cache.get(key('order')), { lamp: 1 })
assert.equal((await cache.getEntry(key('brief'))).ttl, undefined)
assert.equal((await cache.transact(changes, { timeout: 60_000 })).applied, false)
assert.equal(await cache.get(key('stock')), 4)
await cache.transact([
  { op: 'del', key: key('old') },
  { op: 'touch', key: key('brief'), ttl: 60_000 },
])
assert.equal(await cache.get(key('old')), undefined)
assert.ok((await cache.getEntry(key('brief'))).ttl <= 60_000)
await assert.rejects(
  cache.transact([
    { op: 'del', key: 'released:one' },
    { op: 'del', key: 'released:another' },
  ]),
  (error) =>
    error instanceof QuorateError && error.code === 'ARGUMENT_INVALID' && error.outcome === 'not-done',
)
const orders = cache.keyspace('{released:orders}', { codec: 'json', ttl: 60_000 })
await orders.transact([{ op: 'set', key: '1', value: { lamp: 2 } }])
assert.deepEqual(await orders.get('1'), { lamp: 2 })

// A function over any keys of a database. Concurrent runs lose no write, and an exception writes nothing.
const shop = cache.database(13)
const accounts = shop.keyspace('account:', { ttl: '1h' })
await accounts.set('ada', 10)
const pay = () =>
  shop.transaction(async (tx) => {
    const left = (await tx.get(accounts, 'ada')) - 3
    if (left < 0) throw new RangeError('too little money')
    tx.set(accounts, 'ada', left)
    tx.set('till', ((await tx.get('till')) ?? 0) + 3)
    return left
  })
assert.deepEqual(new Set(await Promise.all([pay(), pay(), pay()])), new Set([7, 4, 1]))
await assert.rejects(pay(), RangeError)
assert.deepEqual(
  [await accounts.get('ada'), await shop.incr('till'), await cache.has('till')],
  [1, 10, false],
)
assert.deepEqual([shop.number, await shop.clear(), await shop.has('till')], [13, 2, false])

await cache.close()
