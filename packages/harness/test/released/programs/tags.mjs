// Tags, in the client and on the command line.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { answerOf } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const cache = await connect({ timeout: '1m' })
const near = await connect({ timeout: '1m', consistency: 'lease', nearCacheBytes: 2 ** 20 })

const loadOrder = ({ tag }) => {
  tag('user:1', ['shop:2'])
  return { id: 3 }
}
await cache.getOrSet('tags:profile', () => 'Ada', { ttl: '10m', tags: ['user:1'] })
await cache.getOrSet('tags:order', loadOrder, { ttl: '10m', tags: [] })
assert.deepEqual((await cache.getEntry('tags:order')).tags.toSorted(), ['shop:2', 'user:1'])
assert.equal(await near.get('tags:profile'), 'Ada')
await cache.invalidate('user:1')
assert.equal(await near.get('tags:profile'), undefined)
assert.deepEqual(await cache.getMany(['tags:profile', 'tags:order']), new Map())

// A write that began before an invalidation is a miss.
const before = await cache.moment()
await cache.invalidate(['news', 'weather'])
await cache.set('tags:page', 'old', { ttl: '1h', tags: ['news'], since: before })
assert.equal(await cache.get('tags:page'), undefined)
const since = await cache.moment()
assert.ok(before < since)
await cache.setMany([['tags:page', 'new']], { ttl: '1h', tags: ['news'], since })
assert.equal((await cache.getEntry('tags:page')).moment, since)
assert.equal(await cache.get('tags:page', { tags: ['path:/news'] }), 'new')
await cache.invalidate('path:/news')
assert.equal(await cache.get('tags:page', { tags: ['path:/news'] }), undefined)
assert.equal(await cache.get('tags:page'), 'new')

await cache.set('tags:menu', 'soup', { tags: ['kitchen'], allowStale: true })
const soft = await answerOf(['invalidate', 'kitchen', '--stale'])
expectShape(soft, { tags: ['kitchen'], all: false, stale: true })
assert.equal(await cache.get('tags:menu'), undefined)
expectShape(await cache.getEntry('tags:menu', { allowStale: true }), { value: 'soup', stale: true })

// An entry inherits the tags of the entries that its loader reads.
const price = () => cache.getOrSet('tags:price', () => 5, { ttl: '10m', tags: ['lamp:1'] })
await cache.getOrSet('tags:offer', async () => `costs ${await price()}`, { ttl: '10m' })
assert.equal(await cache.get('tags:offer'), 'costs 5')
await cache.invalidate('lamp:1')
assert.equal(await cache.get('tags:offer'), undefined)

// A keyspace tags all its entries, and a scope has its own tags.
const products = cache.keyspace('shop:product:', { tags: ['products'], tagScope: 'shop:' })
await products.set('1', 'lamp')
await cache.invalidate('products')
expectShape(await answerOf(['get', 'shop:product:1', '--tag-scope', 'shop:']), {
  value: 'lamp',
  tags: ['products'],
})
await answerOf(['invalidate', '--all', '--tag-scope', 'shop:'])
assert.deepEqual([await products.get('1'), await cache.get('tags:page')], [undefined, 'new'])
await cache.invalidateAll()
assert.equal(await cache.get('tags:page'), undefined)
await Promise.all([cache.close(), near.close()])
