// `quorate copy` between two databases of one node. copy.system.test.ts has the tests with redis-server.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Database } from '../../../cli/src/copy/database.ts'
import { differenceOf } from '../../../cli/src/copy/paged-key.ts'
import { parseRedisUrl } from '../../../cli/src/copy/redis-url.ts'
import { listOf } from '../../../cli/src/copy/resp.ts'
import { describeKeys, type SourceKey } from '../../../cli/src/copy/source-key.ts'
import { temporaryKeyFor } from '../../../cli/src/copy/temporary-key.ts'
import { writeKey } from '../../../cli/src/copy/write-key.ts'
import { TestTime } from '../../../testing/src/test-time.ts'
import { startMemoryServer, type TestRedisServer } from '../support/redis-test-server.ts'
import { type CopyResult, runCopy } from '../support/run-copy.ts'

const time = new TestTime()
let server: TestRedisServer
let source: Redis
let target: Redis
beforeAll(async () => {
  server = await startMemoryServer({ time })
  source = new Redis(server.port, { db: 1 })
  target = new Redis(server.port, { db: 2 })
})
afterAll(async () => {
  source.disconnect()
  target.disconnect()
  await server.close()
})

const urlOf = (database: number): string => `redis://127.0.0.1:${server.port}/${database}`
const copy = (prefix: string, ...flags: string[]): Promise<CopyResult> =>
  runCopy(urlOf(1), urlOf(2), '--prefix', prefix, ...flags)
/** Together, they need several transactions. */
const elements = Array.from({ length: 8 }, (_, at) => String(at).repeat(100_000))

test('a copy keeps types, bytes and deadlines, and a second run finds all keys identical', async () => {
  const [key, deadline] = [Buffer.from('a*{}\xff', 'latin1'), Date.now() + 3_600_000]
  await Promise.all([
    source.set(key, key, 'PXAT', deadline),
    source.hset('a*hash', 'field', ''),
    source.zadd('a*zset', '-inf', 'low', 0.1, 'high'),
    source.rpush('a*list', ...elements),
    source.xadd('a*stream', '5-1', 'job', 'x'),
    source.set('a*not', 'excepted'),
    source.set('ab', 'not selected'),
  ])
  expect(await copy('a*', '--except', 'a*not')).toMatchObject({ code: 0, copied: 5, identical: 5 })
  expect(await target.getBuffer(key)).toEqual(key)
  expect(Math.abs((await target.pexpiretime(key)) - deadline)).toBeLessThan(2_000)
  expect(await target.lrange('a*list', 0, -1)).toEqual(elements)
  expect(await target.pttl('a*list')).toBe(-1)
  expect(await target.xrange('a*stream', '-', '+')).toEqual([['5-1', ['job', 'x']]])

  await target.set(Buffer.from(temporaryKeyFor('a*list', ''), 'latin1'), 'left by a killed copy')
  const again = await copy('a*', '--except', 'a*not')
  expect(again).toMatchObject({ code: 0, copied: 0, existing: 5, skipped: 0, identical: 5 })
  expect(await target.keys('a*')).toHaveLength(5)
})

test('a key that differs in the target is reported, and is overwritten only with --replace', async () => {
  for (const [redis, word, score] of [
    [source, 'new', 1],
    [target, 'old', 2],
  ] as const)
    await Promise.all([
      redis.set('b:string', word),
      redis.hset('b:hash', 'field', word),
      redis.sadd('b:set', word),
      redis.rpush('b:list', word),
      redis.zadd('b:zset', score, 'member'),
      redis.xadd('b:stream', '1-1', 'field', word),
      redis.set('b:deadline', 'same', 'EX', 1_000 * score),
      redis.sadd('b:longer', ...['one', 'two'].slice(0, score)),
      redis.set(`b:only-${word}`, word),
    ])
  expect(await copy('b:', '--check')).toMatchObject({ code: 1, copied: 1, different: 8 })
  expect(await target.exists('b:only-new')).toBe(0)
  expect(await copy('b:')).toMatchObject({ code: 1, copied: 1, different: 8, onlyInTarget: 1 })
  expect(await target.get('b:string')).toBe('old')
  expect(await copy('b:', '--replace')).toMatchObject({ code: 0, copied: 9, identical: 9 })
  expect(await target.smembers('b:set')).toEqual(['new'])
})

test('a key of another type or length in the target is reported with that reason', async () => {
  await Promise.all([source.hset('f:type', 'field', 'value'), source.set('f:length', 'short')])
  await Promise.all([target.set('f:type', 'value'), target.set('f:length', 'shorter')])
  const reasons = JSON.stringify((await copy('f:')).refusals)
  expect(reasons).toContain('it is a hash in the source, and a string in the target')
  expect(reasons).toContain('its length is 5 in the source, and 7 in the target')
})

test('keys of 16 KiB are copied whole into a database with a longer prefix', async () => {
  const [set, text] = ['i:set'.padEnd(16_384, 'k'), 'i:text'.padEnd(16_384, 'k')]
  await Promise.all([source.sadd(set, 'member'), source.set(text, 'value')])
  const run = (...flags: string[]) => runCopy(urlOf(1), urlOf(0), '--prefix', 'i:', ...flags)
  expect(await run('--check')).toMatchObject({ code: 0, copied: 2 })
  expect(await run()).toMatchObject({ code: 0, copied: 2, identical: 2 })
  await source.del(set)
  expect(await run('--mirror')).toMatchObject({ code: 0, existing: 1, deleted: 1 })
})

async function open(number: number): Promise<Database> {
  const call = { timeout: 60_000, signal: new AbortController().signal }
  const database = await Database.open(parseRedisUrl(urlOf(number), 'to'), number, call)
  onTestFinished(() => database.close())
  return database
}

async function describeKey(database: Database, key: string): Promise<SourceKey> {
  const [described] = await describeKeys(database, [key], (_, error) => assert.fail(error))
  return described ?? assert.fail('the key is missing')
}

test('a stream that reports more entries than it has is copied, and compares as equal', async () => {
  await source.xadd('h:stream', '1-1', 'job', 'x')
  const [from, to] = [await open(1), await open(2)]
  const described = await describeKey(from, 'h:stream')
  const miscounted = { ...described, length: 3 }
  const send = described.source.send.bind(described.source)
  described.source.send = async (command) => (command[0] === 'XLEN' ? '3' : send(command))
  expect(await writeKey(miscounted, to, false)).toBe(4)
  expect(await differenceOf(miscounted, to)).toBeNull()
  expect(await target.xrange('h:stream', '-', '+')).toEqual([['1-1', ['job', 'x']]])
})

/** Writes a list to the target, and calls `disturb` before its page with the given number, which counts from 0. */
async function writeDisturbed(key: string, page: number, disturb: () => Promise<unknown>): Promise<unknown> {
  await source.rpush(key, ...elements)
  const described = await describeKey(await open(1), key)
  const send = described.source.send.bind(described.source)
  described.source.send = async (command) => {
    if (command[0] === 'LRANGE' && command[2] === String(page)) await disturb()
    return send(command)
  }
  return writeKey({ ...described, count: 1 }, await open(2), false)
}

test('a list does not appear if the target loses its temporary key halfway', async () => {
  const evict = async (): Promise<void> => expect(await target.del(await target.keysBuffer('c:*'))).toBe(1)
  await expect(writeDisturbed('c:list', 4, evict)).rejects.toThrow('evicted or deleted')
  expect(await target.keys('c:*')).toEqual([])
})

test('a list does not appear if the source pops from it between two pages', async () => {
  await expect(writeDisturbed('d:list', 4, () => source.lpop('d:list'))).rejects.toThrow('changed while')
  expect(await target.keys('d:*')).toEqual([])
})

test('a key that another program writes during the copy is not overwritten', async () => {
  expect(await writeDisturbed('e:list', 4, () => target.set('e:list', 'theirs'))).toBeNull()
  expect(await target.keys('e:*')).toEqual(['e:list'])
  expect(await target.get('e:list')).toBe('theirs')
})

test('a key that is about to expire does not count as being only in the target', async () => {
  await source.set('j:both', 'value')
  await Promise.all([
    target.set('j:expiring', 'value', 'PX', 1_900),
    target.set('j:lasting', 'value', 'EX', 900),
  ])
  expect(await copy('j:')).toMatchObject({ code: 0, onlyInTarget: 1 })
})

test('a stream is written to Redis 6 without the counters of Redis 7, and compares as equal', async () => {
  await source.xadd('k:stream', '1-1', 'job', 'x')
  await source.xgroup('CREATE', 'k:stream', 'all', '0')
  await source.xreadgroup('GROUP', 'all', 'ada', 'STREAMS', 'k:stream', '>')
  const [from, to] = [await open(1), await open(2)]
  Object.defineProperty(to, 'isBeforeRedis7', { value: true })
  const node = to.nodeOf('k:stream')
  const [send, pipeline] = [node.send.bind(node), node.pipeline.bind(node)]
  const written: string[] = []
  node.pipeline = (commands) => {
    written.push(...commands.flat())
    return pipeline(commands)
  }
  node.send = async (command) => {
    const reply = await send(command)
    const isHeader = command[1] === 'STREAM'
    return isHeader ? listOf(reply).map((word) => (word === 'entries-added' ? 'absent' : word)) : reply
  }
  const described = await describeKey(from, 'k:stream')
  await writeKey(described, to, false)
  expect(written.filter((word) => /^(?:XSETID|ENTRIES)/.test(word))).toEqual(['XSETID'])
  expect(await differenceOf(described, to)).toBeNull()
})

test('a database above 15 of Quorate is refused, with the step', async () => {
  const other = await startMemoryServer({ time })
  onTestFinished(() => other.close())
  const [from, to] = [`redis://127.0.0.1:${server.port}`, `redis://127.0.0.1:${other.port}`]
  expect(await runCopy(from, to, '--db', '1', '--db', '17')).toMatchObject({
    code: 1,
    err: expect.stringContaining('subtract 16, and use database 1 of the --redis port'),
  })
})
