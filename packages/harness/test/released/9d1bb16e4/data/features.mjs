// Writes the kinds of data that are new in this release, and checks them: classes of entries, stale windows, inherited tags, buffers,
// transactions, the client's writes in a Redis database, and a flush. Each function takes a name for its keys, and a client. The checks
// change the data, so each runs once.
import assert from 'node:assert/strict'

const DECADE = 3_650 * 86_400_000
const DATABASE = 5
/** Each start flushes its own database, so that one flush is in a checkpoint, and one is in the log alone. */
const flushedDatabases = { early: 6, late: 7, kept: 9 }

/** Returns prefixes that cover the stored keys. */
export const prefixesOf = (name) => [
  `${name}:12:`,
  `{${name}:12}`,
  ...[DATABASE, flushedDatabases[name]].map((number) => `\0db${number + 16}\0{${number + 16}}${name}:12:`),
]

/** `redis` is an ioredis client of the release's cluster port, at which the databases of `cache.database` have the numbers from 16. */
export async function writeAll(name, { cache, redis }) {
  const own = cache.keyspace(`${name}:12:`)
  await own.set('buffer', { bytes: Buffer.from('bytes') })
  await own.getOrSet('fresh', () => 'fresh', { ttl: DECADE, staleIfError: 60_000 })
  await own.getOrSet('expired', () => 'expired', { ttl: 1, staleIfError: DECADE })
  const row = () => own.getOrSet('row', () => 'row', { ttl: DECADE, tags: [`${name}:row`] })
  await own.getOrSet('page', async () => `page of ${await row()}`, { ttl: DECADE })
  // Each of these writes names the one before it.
  await Promise.all([1, 2, 3].map((value) => own.set('ordered', value)))

  await cache.set(`{${name}:12}stock`, 5, { ttl: DECADE })
  await cache.transaction(async (tx) => {
    tx.set(`{${name}:12}stock`, (await tx.get(`{${name}:12}stock`)) - 1, { evict: false })
    tx.set(`{${name}:12}order`, { lamp: 1 })
  })

  const database = cache.database(DATABASE)
  await database.incr(`${name}:12:counter`, 2)
  await database.set(`${name}:12:updated`, 1)
  await database.update(`${name}:12:updated`, (value) => value + 1, { ttl: DECADE })
  await redis.select(DATABASE + 16)
  await redis.multi().incr(`${name}:12:counter`).set(`${name}:12:claim`, '"mine"', 'NX').exec()

  const flushed = cache.database(flushedDatabases[name])
  await redis.select(flushedDatabases[name] + 16)
  await flushed.set(`${name}:12:before`, 1)
  await redis.rpush(`${name}:12:list`, ...Array.from({ length: 300 }, (_, at) => `${at}`.padStart(30, '.')))
  await redis.flushdb()
  await flushed.set(`${name}:12:after`, 2)
}

export async function checkValues(name, { cache }) {
  const own = cache.keyspace(`${name}:12:`)
  assert.deepEqual(await own.get('buffer'), { bytes: Buffer.from('bytes') })
  assert.equal(await own.get('ordered'), 3)
  assert.equal(await cache.get(`{${name}:12}stock`), 4)
  assert.deepEqual(await cache.get(`{${name}:12}order`), { lamp: 1 })
}

export async function checkStaleWindows(name, { cache }) {
  const own = cache.keyspace(`${name}:12:`)
  const { value, ttl } = await own.getEntry('fresh')
  assert.deepEqual([value, ttl <= DECADE], ['fresh', true])
  assert.equal(await own.get('expired'), undefined)
  const fail = () => Promise.reject(new Error('the database is down'))
  assert.equal(await own.getOrSet('expired', fail, { ttl: 1, staleIfError: DECADE }), 'expired')
}

/** Tags hold only in the cluster that stored them. */
export async function checkInheritedTags(name, { cache }) {
  assert.equal(await cache.get(`${name}:12:page`), 'page of row')
  await cache.invalidate(`${name}:row`)
  assert.equal(await cache.get(`${name}:12:page`), undefined)
}

export async function checkDatabases(name, { cache }) {
  const database = cache.database(DATABASE)
  assert.equal(await database.incr(`${name}:12:counter`), 4)
  assert.equal(await database.get(`${name}:12:claim`), '"mine"')
  const { value, ttl } = await database.getEntry(`${name}:12:updated`)
  assert.deepEqual([value, ttl > 0 && ttl <= DECADE], [2, true])
  const left = await Array.fromAsync(cache.database(flushedDatabases[name]).scan(''), ({ key }) => key)
  assert.deepEqual(left, [`${name}:12:after`])
  assert.equal(await cache.database(flushedDatabases[name]).has(`${name}:12:list`), false)
}
