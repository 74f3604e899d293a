// The operations on one key: times to live, conditions, counters, updates and weaker reads.
import assert from 'node:assert/strict'
import { connect, durationMs } from 'quorate'

process.env.QUORATE_TIMEOUT = '60s'
const cache = await connect()
const keyOf = (name) => `released:one-key:${name}`
const HOUR = 3_600_000
async function assertTtl(key, ms) {
  const { ttl } = await cache.getEntry(key)
  assert.ok(ttl <= ms && ttl > ms - 600_000, `${key} has ${ttl} ms left`)
}

// Time to live.
await cache.set(keyOf('code'), '4711', { ttl: 60_000 })
const { expiresAt } = await cache.getEntry(keyOf('code'))
assert.ok(expiresAt > 0)
assert.equal(await cache.touch(keyOf('code'), 120_000), true)
const touched = await cache.getEntry(keyOf('code'))
assert.equal(touched.value, '4711')
assert.ok(touched.expiresAt > expiresAt + 30_000 && touched.version > 0)
assert.equal(await cache.persist(keyOf('code')), true)
assert.equal((await cache.getEntry(keyOf('code'))).expiresAt, undefined)
assert.equal(await cache.touch(keyOf('nobody'), 1_000), false)
assert.equal(await cache.persist(keyOf('nobody')), false)
await cache.set(keyOf('code'), 1, { ttl: 1 })
while ((await cache.get(keyOf('code'))) !== undefined);
await cache.set(keyOf('code'), 1, { ttl: 315_576_000_000 })

// Durations.
assert.deepEqual(
  ['250ms', '30s', '10m', '1.5h', '7d', 5].map((duration) => durationMs(duration, 'ttl')),
  [250, 30_000, 600_000, 1.5 * HOUR, 168 * HOUR, 5],
)
await cache.set('client:text', 1, { ttl: '1.5h', timeout: '1m' })
await assertTtl('client:text', 1.5 * HOUR)
await cache.touch('client:text', '3h')
await assertTtl('client:text', 3 * HOUR)
await cache.set('client:fraction', 1, { ttl: HOUR - 0.5 })
await assertTtl('client:fraction', HOUR)

// Conditions.
await cache.del(keyOf('page'))
const first = await cache.set(keyOf('page'), 'draft', { ifAbsent: true })
assert.equal(first.applied, true)
const lost = await cache.set(keyOf('page'), 'mine', { ifAbsent: true })
assert.deepEqual({ ...lost }, { applied: false, value: 'draft', version: first.version })
const next = await cache.set(keyOf('page'), 'final', { ifVersion: first.version })
assert.ok(next.applied && next.version > first.version)
const kept = await cache.del(keyOf('page'), { ifVersion: first.version })
assert.deepEqual({ ...kept }, { applied: false, value: 'final', version: next.version })
assert.equal(
  (await cache.set(keyOf('page'), 'again', { ifPresent: true, ttl: 60_000, evict: true })).applied,
  true,
)
const { version } = await cache.getEntry(keyOf('page'))
assert.equal((await cache.touch(keyOf('page'), 1_000, { ifVersion: version + 1_000 })).applied, false)
assert.equal((await cache.touch(keyOf('page'), 60_000, { ifVersion: version })).applied, true)
assert.equal((await cache.persist(keyOf('page'), { ifVersion: version })).applied, false)
assert.equal(
  (await cache.del(keyOf('page'), { ifVersion: (await cache.getEntry(keyOf('page'))).version })).applied,
  true,
)
const absent = await cache.set(keyOf('page'), 1, { ifPresent: true })
assert.deepEqual([absent.applied, absent.version, absent.value], [false, 0, undefined])

// Counting.
await cache.del(keyOf('visits'))
assert.equal(await cache.incr(keyOf('visits')), 1)
assert.equal(await cache.incr(keyOf('visits'), 10), 11)
assert.equal(await cache.incr(keyOf('visits'), -1, { timeout: 60_000 }), 10)

// A counter expires with its window.
await cache.del('released:requests')
assert.equal(await cache.incr('released:requests', 1, { ttl: 60_000 }), 1)
const counted = await cache.getEntry('released:requests')
assert.equal(await cache.incr('released:requests', 1, { ttl: 600_000 }), 2)
const counter = await cache.getEntry('released:requests')
assert.equal(counter.expiresAt, counted.expiresAt)
assert.ok(counter.ttl > 0 && counter.ttl <= 60_000)

// Pinned entries are counted apart.
await cache.set(keyOf('lock'), 'me', { evict: false })
while (!(await pinnedBytes())) await cache.get(keyOf('lock'))
async function pinnedBytes() {
  const reports = await cache.status()
  return reports.flatMap(({ status }) => status?.shards ?? []).some((shard) => shard.pinnedBytes > 0)
}

// A loop of reading and writing.
await cache.del(keyOf('cart'))
const put = (item) =>
  cache.update(keyOf('cart'), (cart) => [...(cart ?? []), item], { attempts: 100, ttl: 60_000 })
const updates = await Promise.all(['tea', 'milk', 'sugar'].map(put))
assert.ok(updates.every((update) => update.applied && update.version > 0 && update.value.length > 0))
assert.deepEqual((await cache.get(keyOf('cart'))).toSorted(), ['milk', 'sugar', 'tea'])
assert.ok((await cache.getEntry(keyOf('cart'))).expiresAt > 0)
const left = await cache.update(keyOf('cart'), () => undefined)
assert.deepEqual([left.applied, left.value.length], [false, 3])

// Updates of one key queue up, and keep its time to live.
await cache.set(keyOf('count'), 0, { ttl: 600_000 })
await Promise.all(Array.from({ length: 20 }, () => cache.update(keyOf('count'), (count) => count + 1)))
const { value, ttl } = await cache.getEntry(keyOf('count'))
assert.ok(value === 20 && ttl <= 600_000)

// Weaker reads.
for (const consistency of ['linearizable', 'lease'])
  assert.equal((await cache.getEntry(keyOf('visits'), { consistency })).value, 10)
// The replica that answers may hear of the last write after the others.
while ((await cache.getEntry(keyOf('visits'), { consistency: 'stale' }))?.value !== 10);
assert.ok((await cache.getEntry(keyOf('visits'), { consistency: 'stale', maxAge: 20_000 })).age >= 0)
const near = await connect({ timeout: 60_000, nearCacheBytes: 64 * 2 ** 20 })
const attempts = []
const observer = (event) => attempts.push(event.attempts)
while (attempts.at(-1) !== 0)
  assert.ok((await near.get(keyOf('visits'), { consistency: 'stale', maxAge: 50_000, observer })) <= 10)
await near.close()

// The writes of a key apply in the order of their calls, even if they are not awaited.
const order = keyOf('order')
await Promise.all([cache.set(order, 1), cache.del(order), cache.incr(order, 5), cache.incr(order)])
assert.equal(await cache.get(order), 6)

// Operations in flight may finish before the client closes.
const last = cache.set(keyOf('last'), Object.assign(Object.create(null), { a: 1 }))
await cache.close({ timeout: 60_000 })
assert.ok((await last).version > 0)
await cache.close()
