// `quorate redis --standalone on --copy-keys` on real nodes of the last release, whose plain port has the keys in the stored databases 0
// to 15 (docs/correctness.md, rule 44).
import { type Cache, type Change, connect, type Lock } from '@quorate/client'
import { isTagStateKey } from '@quorate/protocol'
import { Redis } from 'ioredis'
import { once } from 'node:events'
import { createConnection } from 'node:net'
import path from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { connectFromHere } from '../../../cli/src/connection/container-client.ts'
import type { CliContext } from '../../../cli/src/context.ts'
import { run } from '../../../cli/src/run.ts'
import { anyCodec } from '../../../inspection/src/entries/any-codec.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import { unpackLastRelease } from '../../src/real/releases/released-build.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { launcher } from '../../src/real/store/quorate-serve.ts'

interface Hooks {
  /** Runs before each transaction of the command. If it throws, the command ends as if it were killed. */
  readonly beforeTransaction?: (changes: readonly Change[]) => unknown
  /** Runs while the command waits for the answer to its question, which is then yes. */
  readonly atQuestion?: () => unknown
  /** Runs before the command deletes an earlier copy or a receipt. */
  readonly beforeDelete?: () => unknown
}

const TIMEOUT_MS = 60_000
const MIB = 1_048_576
const STEP = ['redis', '--standalone', 'on', '--copy-keys']
const DATABASES = [0, 1, 15]
const OBJECT = { roles: new Set(['admin']), since: new Date(86_400_000) }
/** With the prefix of its new database, this key needs another level than the original. */
const LONG_KEY = 'k'.repeat(1_020)
/** The entries of the native client that the step must leave out. */
const SKIPPED = ['native:tagged', 'native:tagged:large']
const directory = makeWorkDirectory('step')
const released = unpackLastRelease(path.join(directory, 'release')).launcher
const backup = path.join(directory, 'old.bak')
let cluster: QuorateCluster
let cache: Cache
let lock: Lock
/** The contents of `DATABASES` at the time of the backup. */
let backedUp: Contents[]

async function start(name: string, build: string): Promise<QuorateCluster> {
  const started = await QuorateCluster.open({
    nodes: 1,
    shards: 2,
    directory: path.join(directory, name),
    launcher: build,
    extraPorts: ['redis'],
    flags: (machine) => ({ redis: machine.address('redis').listen, 'max-bytes': '64MiB' }),
  })
  await started.start(TIMEOUT_MS)
  return started
}

async function restartAs(build: string): Promise<void> {
  const node = cluster.machine('n1')
  await node.stop()
  cluster.install(node, { launcher: build })
  await cluster.start(TIMEOUT_MS)
}

async function type(
  args: readonly string[],
  hooks: Hooks = {},
  { endpoints }: QuorateCluster = cluster,
): Promise<{ code: number; text: string }> {
  let text = ''
  const isAsked = hooks.atQuestion !== undefined
  const code = await run([...args, '--endpoints', endpoints.join(), '--timeout', '30s'], {
    ...({} as CliContext),
    out: (more) => (text += more),
    err: (more) => (text += more),
    prompt: async () => {
      await hooks.atQuestion?.()
      return 'y'
    },
    drainOutput: async () => true,
    signal: new AbortController().signal,
    screen: { inIsTerminal: isAsked, outIsTerminal: false, errIsTerminal: isAsked, columns: 80, rows: 24 },
    connect: async (addresses, options) => {
      const client = await connectFromHere({}, addresses, { codec: anyCodec, ...options })
      const transact = client.transact.bind(client)
      client.transact = async (changes, call) => {
        await hooks.beforeTransaction?.(changes)
        return transact(changes, call)
      }
      const del = client.del.bind(client) as (...args: unknown[]) => Promise<never>
      client.del = async (...keyAndOptions: unknown[]) => {
        await hooks.beforeDelete?.()
        return del(...keyAndOptions)
      }
      return client
    },
  })
  return { code, text }
}

const failed = (text: string): object => ({ code: 1, text: expect.stringContaining(text) })
const isStandalone = async (): Promise<boolean> => (await cache.admin.view()).redis?.standalone === true

/** Uses a new connection, because the release closes its connections when the cluster becomes standalone. */
async function withRedis<Result>(
  db: number,
  work: (redis: Redis) => Promise<Result>,
  at: QuorateCluster = cluster,
): Promise<Result> {
  const redis = new Redis(`redis://${at.machine('n1').address('redis').listen}/${db}`, {
    enableReadyCheck: false,
  })
  redis.on('error', () => {})
  return work(redis).finally(() => redis.disconnect())
}

type Contents = Record<string, { readonly value: unknown; readonly deadline: number }>

const readers: Readonly<Record<string, (redis: Redis, key: string) => Promise<unknown>>> = {
  string: async (redis, key) => (await redis.getBuffer(key))?.toString('base64'),
  hash: (redis, key) => redis.hgetall(key),
  list: (redis, key) => redis.lrange(key, 0, -1),
  set: async (redis, key) => (await redis.smembers(key)).toSorted(),
  zset: (redis, key) => redis.zrange(key, '0', '-1', 'WITHSCORES'),
  stream: (redis, key) => Promise.all([redis.xrange(key, '-', '+'), redis.xpending(key, 'workers')]),
}

const contentsOf = (db: number, at?: QuorateCluster): Promise<Contents> =>
  withRedis(
    db,
    async (redis) => {
      const keys = (await redis.keys('*')).filter((key) => !SKIPPED.includes(key) && !key.startsWith('\0'))
      const read = async (key: string): Promise<[string, Contents[string]]> => [
        key,
        { value: await readers[await redis.type(key)]?.(redis, key), deadline: await redis.pexpiretime(key) },
      ]
      return Object.fromEntries(await Promise.all(keys.map(read)))
    },
    at,
  )

const allContents = (at?: QuorateCluster): Promise<Contents[]> =>
  Promise.all(DATABASES.map((db) => contentsOf(db, at)))

/** A copy is written with a time to live, so its deadline is later by the duration of that write. */
function expectEqual(copies: readonly Contents[], originals: readonly Contents[]): void {
  for (const [at, original] of originals.entries()) {
    expect(Object.keys(copies[at] ?? {}).toSorted()).toEqual(Object.keys(original).toSorted())
    for (const [key, { value, deadline }] of Object.entries(original))
      expect([key, copies[at]?.[key]]).toEqual([key, { value, deadline: expect.closeTo(deadline, -5) }])
  }
}

async function fill(redis: Redis): Promise<void> {
  const members = Array.from({ length: 1_500 }, (_, at) => `member ${at}`.padEnd(40))
  const pipeline = redis.pipeline()
  for (let at = 0; at < 600; at += 1) pipeline.set(`string:${at}`, `value ${at}`)
  pipeline
    .set('expiring', 'soon', 'EX', 3_600)
    .incrby('counter', 7)
    .set('binary', Buffer.of(0, 255, 193))
  pipeline
    .set('redis-lock', 'owner', 'EX', 3_600, 'NX')
    .set(LONG_KEY, 'long')
    .set('large', 'x'.repeat(1.5 * MIB))
  pipeline
    .hset('small', 'field', 'value')
    .hset('hash', ...members)
    .expire('hash', 7_200)
  pipeline
    .rpush('{jobs}list', ...members)
    .sadd('set', ...members)
    .zadd('zset', ...members.flatMap((one, at) => [at, one]))
  pipeline.xgroup('CREATE', 'stream', 'workers', '0', 'MKSTREAM')
  for (const member of members.slice(0, 300)) pipeline.xadd('stream', '*', 'field', member)
  pipeline.xreadgroup('GROUP', 'workers', 'me', 'COUNT', 5, 'STREAMS', 'stream', '>')
  expect((await pipeline.exec())?.filter(([error]) => error !== null)).toEqual([])
}

beforeAll(async () => {
  cluster = await start('old', released)
  cache = await connect(cluster.endpoints, { timeout: 30_000 })
  for (const db of DATABASES) await withRedis(db, fill)
  await cache.set('native:object', OBJECT)
  await cache.set('native:tagged', 1, { tags: ['a'] })
  await cache.set('native:tagged:large', 'y'.repeat(2 * MIB), { tags: ['a'], allowLarge: true })
  lock = await cache.lock('native:lock', { ttl: 60_000 })
  backedUp = await allContents()
  expect(await type(['backup', backup, '--rate', '0'])).toMatchObject({ code: 0 })
}, 120_000)
afterAll(async () => {
  await lock.release()
  await cache.close()
  await cluster.kill()
  removeWorkDirectory(directory)
})

test('without a copy or force, neither the command nor a program makes a cluster with keys standalone', async () => {
  expect(await type(['redis', '--standalone', 'on', '--yes'])).toEqual(failed('--copy-keys'))
  await expect(cache.admin.apply({ redis: { standalone: true } })).rejects.toMatchObject({ code: 'UNSAFE' })
  expect(await type(['del', 'counter', '--db', '0'])).toEqual(failed('--copy-keys'))
  expect((await type(['doctor'])).text).toMatch(/advice: the cluster is not standalone[^]*--copy-keys/)
  const preview = await type([...STEP, '--dry-run'])
  expect(preview.code).toBe(10)
  expect(preview.text).toContain(`database 0: ${Object.keys(backedUp[0] ?? {}).length} keys`)
  expect(preview.text).toContain('1 native lock and 2 tagged entries will be skipped')
  expect([await isStandalone(), await contentsOf(16)]).toEqual([false, {}])
})

test('a database that is too small is refused with a limit at which the keys fit', async () => {
  const names = Array.from({ length: 33 }, (_, at) => `filler:${at}`)
  await withRedis(2, (redis) => Promise.all(names.map((name) => redis.set(name, Buffer.alloc(1_030_000)))))
  const { code, text } = await type([...STEP, '--yes'])
  expect([code, await isStandalone(), await contentsOf(16)]).toEqual([1, false, {}])
  expect(await type([...STEP, '--except', 'filler:', '--dry-run'])).toMatchObject({ code: 10 })
  const [, raise = ''] = /quorate (rebalance set --max-bytes \w+)/.exec(text) ?? []
  expect(await type([...raise.split(' '), '--yes'])).toMatchObject({ code: 0 })
  expect(await type([...STEP, '--dry-run'])).toMatchObject({ code: 10 })
  await withRedis(2, (redis) => redis.flushdb())
})

test('a run does not make the cluster standalone after another one has deleted its copies', async () => {
  const has = (changes: readonly Change[], mark: string): boolean =>
    changes.some(({ key }) => Buffer.from(key).includes(mark))
  const dieAtFirstCopy = (changes: readonly Change[]): void => {
    if (has(changes, '\0db')) throw new Error('killed')
  }
  let written: Promise<unknown> | undefined
  const beforeDelete = (): unknown => (written ??= withRedis(16, (redis) => redis.set('string:1', 'newer')))
  let second: Promise<unknown> | undefined
  // All strings have arrived before the first page.
  const beforeTransaction = (changes: readonly Change[]): unknown =>
    has(changes, '\0page{') &&
    (second ??= type([...STEP, '--yes'], { beforeTransaction: dieAtFirstCopy, beforeDelete }))
  expect(await type([...STEP, '--yes'], { beforeTransaction })).toEqual(failed('another run'))
  expect([await second, await isStandalone()]).toEqual([failed('killed'), false])
  // The second run has deleted the copies, but not the key that a client wrote after its scan.
  const left = await withRedis(16, (redis) => Promise.all([redis.get('string:0'), redis.getdel('string:1')]))
  expect(left).toEqual([null, 'newer'])
}, 120_000)

test('a target with other keys is refused, before a killed copy and after it', async () => {
  await withRedis(17, (redis) => redis.rpush('queue', 'job'))
  expect(await type([...STEP, '--yes'])).toEqual(failed('database 17 would become database 1'))
  expect(await withRedis(17, (redis) => redis.lpop('queue'))).toBe('job')

  await withRedis(3, (redis) => redis.set('only', 'one'))
  // The keys of database 3 and some collections have arrived by then, and one collection is half written.
  let heads = 0
  const beforeTransaction = async (changes: readonly Change[]): Promise<void> => {
    if (changes.some(({ key }) => Buffer.from(key).includes('\0page{')) && (heads += 1) > 6)
      throw new Error('killed')
    // Another client writes between two transactions of the copy.
    if (heads === 0) await withRedis(16, (redis) => redis.set('other', 'key', 'NX'))
  }
  expect(await type([...STEP, '--yes'], { beforeTransaction })).toEqual(failed('killed'))
  expect([await isStandalone(), await withRedis(19, (redis) => redis.get('only'))]).toEqual([false, 'one'])
  expect(await type([...STEP, '--yes'])).toEqual(failed('database 16 would become database 0'))
  expect(await withRedis(16, (redis) => redis.getdel('other'))).toBe('key')

  await withRedis(17, (redis) => redis.set('string:1', 'newer than the original'))
  expect(await type([...STEP, '--yes'])).toEqual(failed('database 17 would become database 1'))
  expect(await withRedis(17, (redis) => redis.getdel('string:1'))).toBe('newer than the original')
})

test('an upgraded node without the step refuses Redis clients, and can go back', async () => {
  await restartAs(launcher)
  const [host = '', port] = cluster.machine('n1').address('redis').listen.split(':')
  const firstReply = async (): Promise<string> => {
    const socket = createConnection(Number(port), host)
    socket.write('GET counter\r\n')
    return String(await once(socket, 'data').finally(() => socket.destroy()))
  }
  await expect.poll(firstReply, { timeout: TIMEOUT_MS }).toMatch(/^-ERR .*--copy-keys/)
  expect(await type(['doctor'])).toEqual({
    code: 5,
    text: expect.stringMatching(/wrong: the cluster is not standalone[^]*--copy-keys/),
  })
  await restartAs(released)
  expectEqual(await allContents(), backedUp)
}, 120_000)

test('a repeat makes the copies equal to the originals as they are when the question is answered', async () => {
  let originals: Contents[] = []
  const atQuestion = async (): Promise<void> => {
    await withRedis(3, (redis) => redis.del('only'))
    await withRedis(0, (redis) =>
      redis
        .pipeline()
        .del('string:0', 'set')
        .set('string:1', 'changed')
        .set('added', 'late')
        .persist('expiring')
        .lpop('{jobs}list')
        .exec(),
    )
    originals = await allContents()
  }
  const { code, text } = await type(STEP, { atQuestion })
  expect(code, text).toBe(0)
  for (const sentence of [
    'stop all Redis applications',
    'no longer reach the copies',
    'quorate del --prefix',
    '-n 15 FLUSHDB',
  ])
    expect(text).toContain(sentence)
  await expect
    .poll(() => withRedis(0, (redis) => redis.info('cluster')), { timeout: TIMEOUT_MS })
    .toContain('cluster_enabled:0')
  expectEqual(await allContents(), originals)
  expect(await contentsOf(3)).toEqual({})

  await restartAs(launcher)
  expectEqual(await allContents(), originals)
  expect([await cache.get('\0db16\0{16}native:object'), await cache.get('string:1')]).toEqual([
    OBJECT,
    'changed',
  ])
  expect(await withRedis(0, (redis) => redis.exists(...SKIPPED, 'native:lock'))).toBe(0)
  const raw = await connect(cluster.endpoints, { codec: 'raw' })
  onTestFinished(() => raw.close())
  const others: string[] = []
  for await (const { key, evict } of raw.scan(Buffer.of(0))) {
    const name = Buffer.from(key).toString()
    const isPinnedCopy = /^\0db(16|17|31)\0/.test(name) && evict === false
    if (!isPinnedCopy && !isTagStateKey(key) && !/^\0db15?\0/.test(name)) others.push(name)
  }
  // No receipt is left, and the shard may evict no copy.
  expect(others).toEqual([])
}, 120_000)

test('once the cluster is standalone, the old keys replace nothing, and the setting stays', async () => {
  await withRedis(0, (redis) => redis.set('string:1', 'newer'))
  const refused = await type([...STEP, '--yes'])
  expect(refused).toEqual(failed('database 0 of the --redis port is not empty'))
  expect(refused.text).toMatch(/keys that you need.*only then run FLUSHDB/)
  expect(await type(['redis', '--standalone', 'off', '--force', '--yes'])).toEqual({
    code: 2,
    text: expect.stringContaining('--redis-cluster'),
  })
  expect(await type(['get', 'string:1', '--db', '0'])).toEqual({ code: 0, text: 'newer\n' })
})

test('a backup of the old mode reaches the plain port of a new cluster through the command that restore names', async () => {
  const fresh = await start('new', launcher)
  onTestFinished(() => fresh.kill())
  const restored = await type(['restore', backup, '--rate', '0'], {}, fresh)
  expect(restored).toEqual({ code: 0, text: expect.stringContaining(`quorate ${STEP.join(' ')}`) })
  const partly = await type([...STEP, '--prefix', 'string:1', '--except', 'string:10', '--yes'], {}, fresh)
  expect(partly).toEqual({ code: 0, text: expect.stringContaining('may be old data') })
  expect(partly.text).toContain('database 15 with the keys that were not copied')
  const selected = backedUp.map((one) =>
    Object.fromEntries(Object.entries(one).filter(([key]) => /^string:1(?!0)/.test(key))),
  )
  expectEqual(await allContents(fresh), selected)
  await withRedis(0, (redis) => redis.flushall(), fresh)
  expect(await type([...STEP, '--yes'], {}, fresh)).toMatchObject({ code: 0 })
  expectEqual(await allContents(fresh), backedUp)
}, 120_000)
