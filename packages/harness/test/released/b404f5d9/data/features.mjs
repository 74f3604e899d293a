// Writes the kinds of data that are new in this release, and checks them: large values, instances of classes, consumer groups and
// HyperLogLogs. Each function takes a name for its keys, a client of Quorate, and an ioredis client. The checks change the data, so each
// runs once.
import assert from 'node:assert/strict'
import { lines } from '../../507e88b/data/contents.mjs'
import { selectStored } from '../../support/databases.mjs'

/** The settings of the Redis port after each start. The late ones are in the log alone. */
export const settings = {
  early: { standalone: false, policies: { 20: 'volatile-lru' }, lockPrefixes: ['lock:'] },
  late: {
    standalone: true,
    policies: { 20: 'volatile-lru', 21: 'allkeys-lru' },
    lockPrefixes: ['lock:', 'redlock:'],
  },
}

/** Just above 1 MiB. The lines are numbered, so a page in the wrong place shows, and yet they compress well. */
export const largeText = (name) => `${name}\n${lines(2 ** 20 + 1_000)}`

const classes = { URL: { type: URL, encode: String, decode: (text) => new URL(text) }, Float32Array }
const instances = () => [new URL('https://example.com/a'), Float32Array.of(0.5)]

/** Three pending entries fit into the head of a stream, and 300 need pages. */
const sizes = [3, 300]
const idsOf = (size) => Array.from({ length: size }, (_, index) => `7-${index + 1}`)
/** The numbers of distinct elements, for both encodings of a HyperLogLog. */
const visitors = { sparse: 3, dense: 3_000 }
const DATABASE = 20

/** Returns the stored keys. */
export function keysOf(name) {
  const inDatabase = ['results', 'sparse', 'dense', ...sizes.map((size) => `groups:${size}`)]
  return [
    ...['large', 'large-string', 'instances', 'sent'].map((key) => `${name}:${key}`),
    ...inDatabase.map((key) => `\0db${DATABASE}\0{${DATABASE}}${name}:${key}`),
  ]
}

export async function writeAll(name, { cache, redis }) {
  await cache.set(`${name}:large`, { text: largeText(name) }, { evict: false })
  await cache.keyspace(`${name}:`, { classes }).set('instances', instances())
  await cache.keyspace(`${name}:`, { codec: 'stringify' }).set('sent', { id: 7n, at: new Date(0) })
  await redis.select(0)
  await redis.set(`${name}:large-string`, largeText(name))

  await redis.select(DATABASE)
  await redis.hset(`${name}:results`, 'large', largeText(name), 'small', 'done')
  for (const [key, count] of Object.entries(visitors))
    await redis.pfadd(
      `${name}:${key}`,
      Array.from({ length: count }, (_, index) => `visitor:${index}`),
    )
  for (const size of sizes) await writeGroups(redis, `${name}:groups:${size}`, size)
}

/** Ada has acknowledged the first entry, and Grace has claimed the second. The last entry was never delivered. */
async function writeGroups(redis, key, size) {
  await Promise.all(idsOf(size + 2).map((id) => redis.xadd(key, id, 'job', id)))
  await redis.xgroup('CREATE', key, 'workers', '0')
  await redis.xgroup('CREATE', key, 'audit', '$')
  await redis.xgroup('CREATECONSUMER', key, 'workers', 'idle')
  await redis.xreadgroup('GROUP', 'workers', 'ada', 'COUNT', size + 1, 'STREAMS', key, '>')
  await redis.xack(key, 'workers', '7-1')
  await redis.xclaim(key, 'workers', 'grace', 0, '7-2')
}

export async function checkLargeValue(name, { cache }) {
  assert.ok((await cache.get(`${name}:large`)).text === largeText(name), 'the large value is whole')
}

export async function checkValues(name, { cache }) {
  const [url, floats] = await cache.keyspace(`${name}:`, { classes }).get('instances')
  assert.deepEqual(
    [url instanceof URL, url.href, floats],
    [true, 'https://example.com/a', Float32Array.of(0.5)],
  )
  assert.deepEqual(await cache.keyspace(`${name}:`, { codec: 'stringify' }).get('sent'), {
    id: 7n,
    at: '1970-01-01T00:00:00.000Z',
  })
}

export async function checkLargeString(name, { redis }) {
  const [key, text] = [`${name}:large-string`, largeText(name)]
  await redis.select(0)
  assert.ok((await redis.get(key)) === text, 'the large string is whole')
  assert.equal(await redis.append(key, 'end'), text.length + 3)
  assert.equal(await redis.getrange(key, -10, -1), `${text.slice(-7)}end`)
}

export async function checkLargeMember(name, clients) {
  const key = `${name}:results`
  const redis = await selectStored(clients, DATABASE)
  assert.ok((await redis.hget(key, 'large')) === largeText(name), 'the large member is whole')
  assert.equal(await redis.hdel(key, 'large'), 1)
  assert.deepEqual(await redis.hgetall(key), { small: 'done' })
}

export async function checkHyperLogLogs(name, clients) {
  const redis = await selectStored(clients, DATABASE)
  for (const [key, count] of Object.entries(visitors)) {
    assert.equal(await redis.pfadd(`${name}:${key}`, 'visitor:1'), 0)
    const counted = await redis.pfcount(`${name}:${key}`)
    assert.ok(Math.abs(counted - count) <= count / 50, `${counted} of ${count} visitors`)
  }
}

export async function checkGroups(name, clients) {
  const redis = await selectStored(clients, DATABASE)
  for (const size of sizes) {
    const key = `${name}:groups:${size}`
    const ids = idsOf(size + 2)
    const pending = await redis.xpending(key, 'workers', '-', '+', size + 2)
    assert.deepEqual(
      pending.map(([id, consumer, , deliveries]) => [id, consumer, deliveries]),
      ids.slice(1, -1).map((id) => (id === '7-2' ? [id, 'grace', 2] : [id, 'ada', 1])),
    )
    const consumers = await redis.xinfo('CONSUMERS', key, 'workers')
    assert.deepEqual(
      consumers.map(([, consumer]) => consumer),
      ['ada', 'grace', 'idle'],
    )
    const read = (group) => redis.xreadgroup('GROUP', group, 'new', 'STREAMS', key, '>')
    assert.deepEqual(await read('workers'), [[key, [[ids.at(-1), ['job', ids.at(-1)]]]]])
    assert.equal(await read('audit'), null)
    assert.equal(await redis.xack(key, 'workers', ...ids), size + 1)
  }
}

/** All checks but `checkLargeValue`. */
export const checks = [checkValues, checkLargeString, checkLargeMember, checkHyperLogLogs, checkGroups]
