// Programs through the Redis ports of a real node: pinned databases, blocking, and large calls.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { startWithClients } from '../support/redis-test-server.ts'

const server = await startWithClients({ maxBytes: 268_435_456, clientsAt: 'cluster' })
const { redis } = server
const queues = redis.duplicate({ port: server.port })

beforeEach(async () => void (await Promise.all([redis.flushall(), queues.flushall()])))
afterAll(async () => {
  queues.disconnect()
  await server.close()
})

it('a database of the plain port has one slot and separate keys, and reports the policy noeviction', async () => {
  await expect(redis.msetnx('a', 1, 'b', 2)).rejects.toThrow(/^CROSSSLOT .* plain Redis port/)
  await queues.multi().msetnx('a', 1, '{x}b', 2).rpush('q', 'job').exec()
  await redis.flushdb()
  expect([await redis.keys('*'), (await queues.keys('*')).toSorted()]).toEqual([[], ['a', 'q', '{x}b']])
  expect(await queues.scan(0, 'TYPE', 'list')).toEqual(['0', ['q']])
  expect(await queues.info('memory')).toContain('noeviction')
  expect(await redis.info('memory')).toContain('allkeys-lru')
  await queues.flushdb()
  expect(await queues.dbsize()).toBe(0)
  await expect(redis.call('select', 32)).rejects.toThrow('out of range')
})

it('a keyspace notification for a pinned database names the database, and the key without its internal prefix', async () => {
  const subscriber = queues.duplicate()
  onTestFinished(() => subscriber.disconnect())
  await redis.config('SET', 'notify-keyspace-events', 'E$')
  await subscriber.subscribe('__keyevent@0__:set')
  const [message] = await Promise.all([once(subscriber, 'message'), queues.set('a', 1)])
  expect(message).toEqual(['__keyevent@0__:set', 'a'])
})

it('in a pinned database, each command of a transaction or script has its own event', async () => {
  const subscriber = queues.duplicate()
  onTestFinished(() => subscriber.disconnect())
  const events: string[] = []
  subscriber.on('message', (_, event: string) => events.push(event))
  await redis.config('SET', 'notify-keyspace-events', 'K$')
  await subscriber.subscribe('__keyspace@0__:n')
  await queues.incr('n')
  await queues.multi().decrby('n', 2).expire('n', 99).exec()
  await queues.multi().incr('n').set('n', 7).exec()
  await queues.eval("return server.call('incrby', KEYS[1], 5)", 1, 'n')
  await expect
    .poll(() => events, { timeout: 20_000 })
    .toEqual(['incrby', 'incrby', 'incrby', 'set', 'incrby'])
})

it('GET, INCR, DEL and other basic commands treat a key that holds a collection as Redis does', async () => {
  await redis.hset('h', 'f', 1)
  await expect(redis.get('h')).rejects.toThrow(/^WRONGTYPE/)
  await expect(redis.incr('h')).rejects.toThrow(/^WRONGTYPE/)
  const replies = [
    redis.mget('h', '{h}b'),
    redis.exists('h', '{h}b'),
    redis.setnx('h', 1),
    redis.expire('h', 99),
    redis.del('h'),
  ]
  expect(await Promise.all(replies)).toEqual([[null, null], 1, 0, 1, 1])
})

it('a blocking pop of any keys takes the first non-empty one or waits for all, but the cluster port refuses several slots', async () => {
  const worker = queues.duplicate()
  onTestFinished(() => worker.disconnect())
  await expect(redis.blpop('a', 'c', 0)).rejects.toThrow(/^CROSSSLOT/)
  await Promise.all([queues.rpush('b', 1), queues.rpush('c', 2)])
  expect(await queues.blpop('a', 'c', 'b', 0)).toEqual(['c', '2'])
  const popped = worker.blmpop(0, 2, 'a', 'c', 'LEFT', 'COUNT', 5)
  await expect.poll(() => queues.info('clients'), { timeout: 20_000 }).toContain('blocked_clients:1')
  await queues.rpush('c', 3, 4)
  expect(await popped).toEqual(['c', ['3', '4']])
})

it('a script whose reply is too long for an ordinary program runs once, on strings and on collections', async () => {
  const script = (write: string): string =>
    `redis.call('${write}', KEYS[1], 1) return string.rep(ARGV[1], 5000)`
  const kilobyte = 'x'.repeat(1_000)
  expect(await redis.eval(script('incrby'), 1, 'n', kilobyte)).toHaveLength(5_000_000)
  expect(await redis.eval(script('rpush'), 1, 'q', kilobyte)).toHaveLength(5_000_000)
  expect([await redis.get('n'), await redis.llen('q')]).toEqual(['1', 1])
})

it('large commands, transactions and replies pass through the port, and a command beyond the limit leaves its connection open', async () => {
  const members = Array.from({ length: 40_000 }, (_, at) => String(at).padStart(120, '0'))
  expect(await queues.sadd('set', members)).toBe(members.length)
  const value = randomBytes(5_000_000)
  const replies = await queues.multi().set('value', value).smembers('set').del('set').exec()
  const [written, read, deleted] = replies?.map(([error, reply]) => error ?? reply) ?? []
  expect([written, deleted]).toEqual(['OK', 1])
  expect((read as string[]).toSorted().join() === members.join()).toBe(true)
  await expect(queues.rpush('list', ...Array.from({ length: 6 }, () => value))).rejects.toThrow(
    /nothing was done \(limit: argument_bytes\)$/,
  )
  expect((await queues.getBuffer('value'))?.equals(value)).toBe(true)
  expect(await queues.keys('*')).toEqual(['value'])
})

it('a pipelined EVALSHA finds the script of an earlier EVAL that still waits for its key', async () => {
  const script = `return redis.call('incr', KEYS[1])`
  const sha = String(await redis.script('LOAD', script))
  await redis.script('FLUSH')
  const replies = await redis.pipeline().set('a', 5).eval(script, 1, 'a').evalsha(sha, 1, 'b').exec()
  expect(replies?.map(([error, reply]) => error ?? reply)).toEqual(['OK', 6, 1])
})
