// Writes the kinds of data that are new in this release, and checks them: values, tags, rate limits, collections and a queue. Each
// function takes a name for its keys, a client of Quorate, and an ioredis client. The checks change the data, so each runs once.
import assert from 'node:assert/strict'
import { Queue, Worker } from 'bullmq'
import { selectStored } from '../../support/databases.mjs'

const DECADE = 3_650 * 86_400_000
const rule = { max: 5, window: DECADE }

const value = {
  at: new Date(1e12),
  roles: new Set(['admin']),
  stock: new Map([[7, 'lamp']]),
  note: undefined,
  zero: -0,
}

/** The first database can be evicted, and the second one has a slot and a limit of its own. */
const databases = [0, 31]
/** Three members fit into the head of a collection, and 300 need pages. */
const sizes = [3, 300]
const types = ['list', 'set', 'hash', 'zset', 'stream']
const membersOf = (size) => Array.from({ length: size }, (_, index) => `${index}`.padStart(30, '.'))

/** Returns the stored keys, without those of the queue and of the state of tags. */
export function keysOf(name) {
  const collections = sizes.flatMap((size) => types.map((type) => `${name}:${type}:${size}`))
  return [
    ...['value', 'tagged', 'invalidated', 'soft', 'limit', 'expiring'].map((key) => `${name}:${key}`),
    ...collections,
    ...collections.map((key) => `\0db31\0{31}${key}`),
  ]
}

export async function writeAll(name, { cache, redis }) {
  await cache.set(`${name}:value`, value)
  await cache.getOrSet(`${name}:tagged`, () => 'fresh', { ttl: DECADE, tags: [`${name}:1`] })
  await cache.set(`${name}:invalidated`, 'old', { tags: [`${name}:2`] })
  await cache.set(`${name}:soft`, 'stale', { tags: [`${name}:3`], allowStale: true })
  await cache.invalidate(`${name}:2`)
  await cache.invalidate(`${name}:3`, { stale: true })
  await cache.limit(`${name}:limit`, { ...rule, cost: 3 })

  await redis.select(0)
  await redis.rpush(`${name}:expiring`, membersOf(300))
  await redis.pexpire(`${name}:expiring`, DECADE)
  for (const database of databases) {
    await redis.select(database)
    for (const size of sizes) await writeCollections(redis, (type) => `${name}:${type}:${size}`, size)
    // No key and no page of this list may come back.
    await redis.rpush(`${name}:deleted`, membersOf(2_000))
    await redis.del(`${name}:deleted`)
  }
  await withQueue(name, redis, 16, writeJobs)
}

async function writeCollections(redis, key, size) {
  const members = membersOf(size)
  await redis.rpush(key('list'), members)
  await redis.sadd(key('set'), members)
  await redis.hset(key('hash'), Object.fromEntries(members.map((member, index) => [member, index])))
  await redis.zadd(key('zset'), ...members.flatMap((member, index) => [index / 2, member]))
  const entries = [...members, 'deleted']
  await Promise.all(entries.map((member, index) => redis.xadd(key('stream'), `7-${index}`, 'member', member)))
  await redis.xdel(key('stream'), `7-${size}`)
}

async function writeJobs(queue, worker) {
  await queue.add('completed', {}, { jobId: 'done' })
  await (await worker.getNextJob('token')).moveToCompleted('sent', 'token', false)
  await queue.add('failed', {}, { jobId: 'broken' })
  // BullMQ stores the stack, which would name the files of the machine that made the data.
  const error = Object.assign(new Error('no such address'), { stack: 'Error: no such address' })
  await (await worker.getNextJob('token')).moveToFailed(error, 'token', false)
  await queue.add('delayed', {}, { delay: 10 * DECADE })
  await queue.add('prioritized', {}, { priority: 5 })
  await queue.add('small', { to: 'Ada' })
  await queue.add('large', { to: membersOf(300) })
}

export async function checkValues(name, { cache }) {
  assert.deepEqual(await cache.get(`${name}:value`), value)
}

/** Tags hold only in the cluster that stored them. */
export async function checkTags(name, { cache }) {
  const { value: read, tags } = await cache.getEntry(`${name}:tagged`)
  assert.deepEqual([read, tags], ['fresh', [`${name}:1`]])
  assert.equal(await cache.get(`${name}:invalidated`), undefined)
  assert.equal(await cache.get(`${name}:soft`), undefined)
  const soft = await cache.getEntry(`${name}:soft`, { allowStale: true })
  assert.deepEqual([soft.value, soft.stale], ['stale', true])
  await cache.invalidate(`${name}:1`)
  assert.equal(await cache.get(`${name}:tagged`), undefined)
}

/** The rate limit and the list end ten years after they were written. */
export async function checkDeadlines(name, { cache, redis }) {
  const { allowed, remaining } = await cache.limit(`${name}:limit`, { ...rule, cost: 2 })
  assert.deepEqual([allowed, remaining], [true, 0])
  assert.equal((await cache.limit(`${name}:limit`, rule)).allowed, false)
  await redis.select(0)
  assert.deepEqual(await redis.lrange(`${name}:expiring`, 0, -1), membersOf(300))
  const left = await redis.pttl(`${name}:expiring`)
  assert.ok(left > 0 && left < DECADE, `the list has ${left} ms left`)
}

export async function checkCollections(name, clients) {
  for (const database of databases) {
    const redis = await selectStored(clients, database)
    assert.equal(await redis.exists(`${name}:deleted`), 0)
    for (const size of sizes) {
      const key = (type) => `${name}:${type}:${size}`
      const members = membersOf(size)
      const last = members.at(-1)
      assert.deepEqual(await redis.lrange(key('list'), 0, -1), members)
      assert.deepEqual(new Set(await redis.smembers(key('set'))), new Set(members))
      assert.deepEqual(
        await redis.hgetall(key('hash')),
        Object.fromEntries(members.map((member, index) => [member, `${index}`])),
      )
      assert.deepEqual(
        await redis.zrange(key('zset'), 0, -1, 'WITHSCORES'),
        members.flatMap((member, index) => [member, `${index / 2}`]),
      )
      assert.deepEqual(
        await redis.xrange(key('stream'), '-', '+'),
        members.map((member, index) => [`7-${index}`, ['member', member]]),
      )
      // Writes find their members in the stored pages, and the stream remembers the id of its deleted entry.
      assert.equal(await redis.rpop(key('list')), last)
      assert.equal(await redis.sadd(key('set'), last, 'new'), 1)
      assert.equal(await redis.hincrby(key('hash'), last, 1), size)
      assert.equal(await redis.zincrby(key('zset'), 1, last), `${(size + 1) / 2}`)
      assert.equal(await redis.xadd(key('stream'), '7-*', 'member', 'new'), `7-${size + 1}`)
    }
  }
}

export function checkQueue(name, { plain }) {
  return withQueue(name, plain, 0, async (queue, worker) => {
    const counts = { completed: 1, failed: 1, delayed: 1, prioritized: 1, waiting: 2 }
    for (const [state, count] of Object.entries(counts))
      assert.equal(await queue.getJobCountByTypes(state), count, state)
    assert.equal((await queue.getJob('done')).returnvalue, 'sent')
    assert.equal((await queue.getJob('broken')).failedReason, 'no such address')
    for (const expected of [
      ['small', { to: 'Ada' }],
      ['large', { to: membersOf(300) }],
      ['prioritized', {}],
    ]) {
      const job = await worker.getNextJob('token')
      assert.deepEqual([job.name, job.data], expected)
      await job.moveToCompleted(null, 'token', false)
    }
    assert.equal(await queue.getCompletedCount(), 4)
  })
}

async function withQueue(name, redis, db, use) {
  const connection = { host: redis.options.host, port: redis.options.port, db }
  const queue = new Queue(name, { connection })
  const worker = new Worker(name, null, { connection, lockDuration: 600_000 })
  try {
    await use(queue, worker)
  } finally {
    await worker.close()
    await queue.close()
  }
}
