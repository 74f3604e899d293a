// Promises that Redis clients rely on beyond the answer to a single command.
import { once } from 'node:events'
import net from 'node:net'
import { Redis } from 'ioredis'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { startTestServer, startWithClients } from '../support/redis-test-server.ts'

const TOO_LARGE = 'x'.repeat(16_777_217)
const server = await startWithClients()
const { redis, other, cache } = server
/** Shares its keys with `cache`. */
const sharing = new Redis(server.clusterPort)
beforeEach(async () => void (await Promise.all([sharing.flushall(), redis.flushall()])))
afterAll(() => (sharing.disconnect(), server.close()))

/** Sends bytes as they are, and returns what is answered until the connection ends. */
async function answersTo(sent: string): Promise<string> {
  const socket = net.connect({ port: server.port, host: '127.0.0.1', allowHalfOpen: true })
  socket.end(sent)
  let seen = ''
  for await (const part of socket) seen += String(part)
  return seen
}

/** Begins to load a key, and leaves the end to the caller. */
async function loadingOf(
  key: string,
): Promise<{ readonly end: (value: string) => void; readonly loaded: Promise<unknown> }> {
  let loaded: Promise<unknown> = Promise.resolve()
  const end = await new Promise<(value: string) => void>((begun) => {
    loaded = cache.getOrSet(key, () => new Promise<string>((resolve) => begun(resolve)))
  })
  return { end, loaded }
}

it('EXEC aborts after a watched key has changed, even if the transaction starts with a keyless command', async () => {
  await redis.set('stock', 10)
  await redis.watch('stock')
  await other.set('stock', 3)
  expect(await redis.multi().time().set('stock', 9).exec()).toBe(null)
  expect(await redis.get('stock')).toBe('3')
})

it('a Redis command keeps the type, deadline and evict flag of an entry, unless its job is to change them', async () => {
  const value = { a: 1 }
  await cache.set('o', value, { ttl: 50_000, evict: false })
  const end = async (): Promise<number> => (await cache.getEntry('o'))?.expiresAt ?? 0
  const first = await end()
  for (const given of [['persist'], ['getex', 'EX', '90'], ['expire', '100', 'GT']]) {
    const [name = '', ...rest] = given
    await sharing.call(name, 'o', ...rest)
    expect(await cache.get('o')).toEqual(value)
  }
  expect(await end()).toBeGreaterThan(first)
  await sharing.set('hits', 1, 'PX', 50_000)
  const before = (await cache.getEntry('hits'))?.expiresAt
  await sharing.multi().incr('hits').exec()
  await sharing.append('hits', '0')
  await sharing.incrbyfloat('hits', 0.5)
  expect(await cache.getEntry('hits')).toMatchObject({ value: '20.5', expiresAt: before })
  const limiter = `redis.call('set', KEYS[1], 0, 'NX', 'PX', ARGV[1]) return { redis.call('incr', KEYS[1]), redis.call('pttl', KEYS[1]) }`
  const count = async (): Promise<unknown> => await sharing.eval(limiter, 1, 'window', 50_000)
  await count()
  const windowEnd = (await cache.getEntry('window'))?.expiresAt
  expect(await count()).toEqual([2, expect.any(Number)])
  expect((await cache.getEntry('window'))?.expiresAt).toBe(windowEnd)
})

it('SET with IFEQ writes only if the current value matches', async () => {
  expect(await redis.call('set', 'k', 'new', 'IFEQ', 'old')).toBe(null)
  await redis.set('k', 'old')
  expect(await redis.call('set', 'k', 'new', 'ifeq', 'other')).toBe(null)
  expect(await redis.call('set', 'k', 'new', 'ifeq', 'old', 'GET')).toBe('old')
  expect(await redis.get('k')).toBe('new')
})

it.each([
  ['DEL', async () => await sharing.del('page')],
  ['GETDEL', async () => await sharing.getdel('page')],
  ['DEL in a transaction', async () => await sharing.multi().del('page').exec()],
  ['GETDEL in a transaction', async () => await sharing.multi().getdel('page').exec()],
  ['FLUSHALL', async () => await sharing.flushall()],
])('a value whose load began before %s is not stored afterwards', async (_, remove) => {
  const { end, loaded } = await loadingOf('page')
  await remove()
  end('old')
  expect(await loaded).toBe('old')
  expect(await sharing.get('page')).toBe(null)
})

it('a Redis transaction does not wait for a key that getOrSet is loading', async () => {
  const { end, loaded } = await loadingOf('{l}a')
  await sharing.watch('{l}a')
  expect(await sharing.multi().set('{l}b', 1).exec()).toEqual([[null, 'OK']])
  expect(await sharing.multi().setnx('{l}c', 1).setnx('{l}a', 2).get('{l}a').exec()).toEqual([
    [null, 1],
    [null, 1],
    [null, '2'],
  ])
  end('late')
  await loaded
  expect(await sharing.get('{l}a')).toBe('2')
})

it('EXEC fails if its replies exceed 64 MiB in total, and the connection stays usable', async () => {
  await redis.set('big', 'x'.repeat(1_000_000))
  const all = redis.multi()
  for (let at = 0; at < 80; at += 1) all.get('big')
  await expect(all.exec()).rejects.toThrow('exceed 67108864 bytes')
  expect(await redis.strlen('big')).toBe(1_000_000)
})

it('a published message may be larger than a value, up to 3 MiB', async () => {
  const subscriber = new Redis(server.port)
  await subscriber.subscribe('documents')
  const received = once(subscriber, 'message')
  expect(await redis.publish('documents', 'x'.repeat(3_145_728))).toBe(1)
  expect((await received)[1]).toHaveLength(3_145_728)
  await expect(redis.publish('documents', 'x'.repeat(3_145_729))).rejects.toThrow(
    'a message must not exceed 3145728 bytes',
  )
  subscriber.disconnect()
})

it('a Redis port that is closing still answers the commands that it has started', async () => {
  const own = await startTestServer()
  const client = new Redis(own.port, { retryStrategy: () => null })
  await client.set('n', 0)
  // All commands are about one key, so the last ones still wait when the first is answered.
  const counts = Array.from({ length: 10 }, () => client.incr('n'))
  await counts[0]
  await own.close()
  expect(await Promise.all(counts)).toEqual(Array.from({ length: 10 }, (_, at) => at + 1))
})

it('a command or transaction that is refused for an oversized key or value changes nothing', async () => {
  await expect(redis.mset('one', 'new', 'other', TOO_LARGE)).rejects.toThrow('must not exceed 16777216 bytes')
  expect(await redis.exists('one')).toBe(0)
  await expect(redis.multi().incr('count').set('other', TOO_LARGE).exec()).rejects.toThrow('EXECABORT')
  expect(await redis.exists('count')).toBe(0)
  await redis.set('kept', 1)
  await expect(redis.del('kept', 'x'.repeat(16_385))).rejects.toThrow('a key must be 1 to 16384 bytes')
  expect(await redis.exists('kept')).toBe(1)
})

it('all earlier replies arrive before a protocol error, and after the client has half-closed its socket', async () => {
  expect(await answersTo('SET h 1\r\nGET h\r\n')).toBe('+OK\r\n$1\r\n1\r\n')
  const long = `*3\r\n$3\r\nSET\r\n$1\r\na\r\n$600000000\r\n${'x'.repeat(6_000_000)}\r\n`
  expect(await answersTo(`INCR n\r\n${long}INCR n\r\n`)).toMatch(/^:1\r\n-ERR Protocol error: [^\r]*\r\n$/)
  expect(await answersTo('QUIT\r\nINCR n\r\n')).toBe('+OK\r\n')
  expect(await redis.get('n')).toBe('1')
})

it('CLIENT REPLY suppresses replies, and CLIENT KILL closes another connection', async () => {
  const sent = [
    'CLIENT REPLY SKIP',
    'INCR s',
    'INCR s',
    'CLIENT REPLY OFF',
    'INCR s',
    'CLIENT REPLY ON',
    'GET s',
  ]
  expect(await answersTo(`${sent.join('\r\n')}\r\n`)).toBe(':2\r\n+OK\r\n$1\r\n3\r\n')
  const idle = new Redis(server.port, { retryStrategy: () => null })
  const id = await idle.client('ID')
  const ended = new Promise((resolve) => void idle.once('end', resolve))
  expect(await redis.call('CLIENT', 'KILL', 'ID', String(id))).toBe(1)
  await ended
  await expect(redis.call('CLIENT', 'KILL', '127.0.0.1:1')).rejects.toThrow('No such client')
})
